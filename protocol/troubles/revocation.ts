/** A removal does not hold everywhere: this host hears of two meshes, or an older host still trusts removed keys. */
import { disputeTexts } from '../gossip/removed.ts';
import type { HostId } from '../identity.ts';
import { obeys } from '../membership/level.ts';
import { hostName } from '../membership/view.ts';
import { removedHosts } from '../records/merge.ts';
import { type Check, shoal } from './finding.ts';

export const dispute: Check<HostId> = (state, host) => {
  const texts = host === state.self ? disputeTexts(state) : [];
  if (texts.length === 0) return null;
  return {
    kind: 'dispute',
    severity: 'critical',
    text: `${hostName(state, host)} is in one of two meshes that refuse each other`,
    cause: texts.join('; '),
    done: 'no container is stopped',
    command: shoal('doctor'),
  };
};

export const revocationIgnored: Check<HostId> = (state, host) => {
  if (removedHosts(state.table).size === 0 || obeys(state, host, 'revocation')) return null;
  const name = hostName(state, host);
  return {
    kind: 'revocation-ignored',
    severity: 'warning',
    text: `${name} obeys no revocation`,
    cause: 'its older version still trusts the keys of removed hosts',
    done: null,
    command: shoal('host', 'upgrade', name),
  };
};
