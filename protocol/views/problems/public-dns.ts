/** Public DNS leads to a host that does not serve, or shoal cannot use the zone. */

import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import {
  dnsFitnessByAddress,
  msInHostState,
  proxyHosts,
  publicAddressesOf,
} from '../../network/domains/zones/hosts.ts';
import { type PublicZone, publicZoneMemory, zoneDutyStatus } from '../../network/domains/zones/zone.ts';
import { NO_PUBLIC_ADDRESS_FAULT } from '../queries/zones.ts';
import type { ProblemCheck } from './finding.ts';

const DEAD_MS = 120_000;
/** These tries take about a minute. */
const TRIES = 6;

export const publicDnsProblem: ProblemCheck<PublicZone> = (state, zone) => {
  const memory = publicZoneMemory(state, zone);
  const { error = null, tries = 0 } = (memory && zoneDutyStatus(state, zone)) ?? {};
  const fitness = dnsFitnessByAddress(state);
  const stale = (memory?.addresses ?? [])
    .filter(({ outSince, answers }) => outSince === null && (error !== null || !answers))
    .flatMap(({ address }) => (fitness.get(address) === 'lost' ? address : []));
  const dead = proxyHosts(state).filter(
    (host) =>
      msInHostState(state, host) >= DEAD_MS &&
      publicAddressesOf(state, host).some((one) => stale.includes(one)),
  );
  const common = { kind: 'public-dns', command: shoalCommand('domain', 'zone', 'ls') } as const;
  if (dead.length > 0)
    return {
      ...common,
      severity: 'critical',
      text: `the zone ${zone.name} still points visitors to ${shortList(sortedNames(state, dead), 5)} (failed)`,
      cause:
        error ??
        memory?.refusal ??
        'there is no other host to point to, or the other side of a network split has added the address again',
      done: 'shoal keeps trying to remove the address',
    };
  if (fitness.size === 0 && memory?.names.some((one) => one.state === 'empty')) {
    const text = `domains in the zone ${zone.name} have no records`;
    return { ...common, severity: 'critical', text, cause: NO_PUBLIC_ADDRESS_FAULT, done: null };
  }
  const cause = tries >= TRIES ? error : (memory?.refusal ?? null);
  if (cause === null) return null;
  const done = 'shoal keeps trying';
  return { ...common, severity: 'warning', text: `shoal cannot use the zone ${zone.name}`, cause, done };
};
