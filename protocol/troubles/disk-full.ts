/** A disk that a host's agent or engine needs is nearly full. */
import type { HostId } from '../identity.ts';
import type { Disk } from '../load.ts';
import { fullDiskIn, recordsDisks } from '../membership/full-disk.ts';
import { hostBody, hostName, hostState, loadOf } from '../membership/view.ts';
import { DUTIES_NEED } from '../services/needs.ts';
import type { State } from '../state.ts';
import { type Check, shoal } from './finding.ts';

/** Older hosts record no disk, and a host that is not alive may have been unable to. */
function fullDiskOf(state: State, host: HostId): Disk | undefined {
  const record = hostBody(state, host);
  const isRecorded = recordsDisks(state) && host !== state.self && hostState(state, host) === 'alive';
  return isRecorded && record?.meets?.includes(DUTIES_NEED)
    ? record.fullDisk
    : fullDiskIn(loadOf(state, host));
}

export const diskFull: Check<HostId> = (state, host) => {
  const disk = fullDiskOf(state, host);
  if (!disk || hostState(state, host) === 'failed') return null;
  return {
    kind: 'disk-full',
    severity: disk.isFull ? 'critical' : 'warning',
    text: `the disk of ${hostName(state, host)} is ${disk.usedMille / 10} % full`,
    cause: null,
    done: disk.isFull ? 'the host takes no new tasks' : 'shoal prefers other hosts for new tasks',
    command: shoal('volume', 'ls', '--size'),
  };
};
