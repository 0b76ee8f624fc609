/** A disk that a host's agent or engine needs, or one with the data of its tasks, is nearly full. */

import type { Fix } from '../../base/contract/problems.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { saveBeforeDeleteAdvice } from '../../base/words/volume-info.ts';
import { fullDiskOf } from '../../membership/verdict/full-disk.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import { volumesHomedAt } from '../../model/volumes/advice.ts';
import { setAsideVolumes } from '../../model/volumes/aside.ts';
import { servicesUsingVolume } from '../../model/volumes/of-slot.ts';
import type { ProblemCheck } from './finding.ts';

const MORE_SPACE = fixWithoutCommand('delete files on that disk, or make it larger');

/** Names the volumes that services use on a host. Null: there are none. */
export function describeHostData(state: State, host: HostId): string | null {
  const used = volumesHomedAt(state, host).filter((volume) => servicesUsingVolume(state, volume).length > 0);
  return used.length > 0 ? `${hostName(state, host)} has the data of ${shortList(used.sort(), 4)}` : null;
}

/** No prune deletes set-aside volumes, so they pile up. */
function asideFixes(state: State, host: HostId): Fix[] {
  const [oldest] = setAsideVolumes(state)
    .filter((one) => one.host === host && !one.isGone && !isBindPath(one.name))
    .sort((a, b) => a.at - b.at);
  if (!oldest) return [];
  return [
    fixWithoutCommand(
      `its oldest set-aside volume ${saveBeforeDeleteAdvice(oldest.name, hostName(state, host))}`,
    ),
  ];
}

export const diskFullProblem: ProblemCheck<HostId> = (state, host) => {
  const disk = fullDiskOf(state, host);
  if (!disk || hostState(state, host) === 'failed') return null;
  // `dataDiskFullProblem` names this disk.
  if (hostBody(state, host)?.fullDataDisks?.some((one) => one.isOfVolumes && one.usedMille >= disk.usedMille))
    return null;
  const prune = { command: shoalCommand('image', 'prune'), does: 'deletes unused images', loses: null };
  return {
    kind: 'disk-full',
    severity: disk.isFull ? 'critical' : 'warning',
    text: `the disk of ${hostName(state, host)} is ${disk.usedMille / 10} % full`,
    cause: describeHostData(state, host),
    done: disk.isFull ? 'the host accepts no new tasks' : 'shoal prefers other hosts for new tasks',
    fixes: [prune, ...asideFixes(state, host), MORE_SPACE],
    command: shoalCommand('volume', 'ls', '--size'),
  };
};

export const dataDiskFullProblem: ProblemCheck<HostId> = (state, host) => {
  const disks = hostBody(state, host)?.fullDataDisks ?? [];
  const [first] = disks;
  if (!first || hostState(state, host) === 'failed') return null;
  const name = hostName(state, host);
  const grow = fixWithoutCommand(
    `grow the file that holds the volumes with \`${shoalCommand('host', 'volumes', name)} SIZE\``,
  );
  const causes = [
    ...(first.isOfFiles ? ['it has too many files, and few inodes are left'] : []),
    ...disks.slice(1).map(({ names, usedMille }) => `the disk of ${names} is ${usedMille / 10} % full`),
  ];
  return {
    kind: 'disk-full',
    severity: first.isFull ? 'critical' : 'warning',
    text: `the disk of ${first.names} on ${name} is ${first.usedMille / 10} % full`,
    cause: causes.join('; ') || null,
    done: first.isOfVolumes && first.isFull && !first.isOfFiles ? 'the host accepts no new tasks' : null,
    fixes: first.isOfVolumes ? [grow, ...asideFixes(state, host)] : [MORE_SPACE],
    command: shoalCommand('volume', 'ls', '--size'),
  };
};
