/** A disk that a host's agent or engine needs, or one with the data of its tasks, is nearly full. */
import type { HostId } from '../../base/identity.ts';
import { fullDiskOf } from '../../membership/verdict/full-disk.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { type Check, shoal } from './finding.ts';

export const diskFull: Check<HostId> = (state, host) => {
  const disk = fullDiskOf(state, host);
  if (!disk || hostState(state, host) === 'failed') return null;
  // `dataDiskFull` names this disk.
  if (hostBody(state, host)?.fullDataDisks?.some((one) => one.isOfVolumes && one.usedMille >= disk.usedMille))
    return null;
  return {
    kind: 'disk-full',
    severity: disk.isFull ? 'critical' : 'warning',
    text: `the disk of ${hostName(state, host)} is ${disk.usedMille / 10} % full`,
    cause: null,
    done: disk.isFull ? 'the host accepts no new tasks' : 'shoal prefers other hosts for new tasks',
    command: shoal('volume', 'ls', '--size'),
  };
};

export const dataDiskFull: Check<HostId> = (state, host) => {
  const disks = hostBody(state, host)?.fullDataDisks ?? [];
  const [first] = disks;
  if (!first || hostState(state, host) === 'failed') return null;
  const name = hostName(state, host);
  const causes = [
    ...(first.isOfFiles ? ['it has too many files, and few inodes are left'] : []),
    ...(first.isOfVolumes
      ? [`\`${shoal('host', 'volumes', name)} SIZE\` grows the file that holds the volumes`]
      : []),
    ...disks.slice(1).map(({ names, usedMille }) => `the disk of ${names} is ${usedMille / 10} % full`),
  ];
  return {
    kind: 'disk-full',
    severity: first.isFull ? 'critical' : 'warning',
    text: `the disk of ${first.names} on ${name} is ${first.usedMille / 10} % full`,
    cause: causes.join('; ') || null,
    done: first.isOfVolumes && first.isFull && !first.isOfFiles ? 'the host accepts no new tasks' : null,
    command: shoal('volume', 'ls', '--size'),
  };
};
