/** A disk that a host's agent or engine needs is nearly full. */
import type { HostId } from '../identity.ts';
import { hostName, hostState, loadOf } from '../membership/view.ts';
import { type Check, shoal } from './finding.ts';

const NEARLY_FULL_MILLE = 900;

export const diskFull: Check<HostId> = (state, host) => {
  const disk = loadOf(state, host)?.disk;
  if (!disk || hostState(state, host) === 'failed') return null;
  if (!disk.isFull && disk.usedMille < NEARLY_FULL_MILLE) return null;
  return {
    kind: 'disk-full',
    severity: disk.isFull ? 'critical' : 'warning',
    text: `the disk of ${hostName(state, host)} is ${disk.usedMille / 10} % full`,
    cause: null,
    done: disk.isFull ? 'the host takes no new tasks' : 'shoal prefers other hosts for new tasks',
    command: shoal('volume', 'ls', '--size'),
  };
};
