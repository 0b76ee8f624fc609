/**
 * Finds the copies that must be chosen together with one volume's, since its tasks need them all (rule D32).
 */

import type { HostId } from '../../../protocol/base/identity.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { volumesNeededWith } from '../../../protocol/control/commands/volumes/volumes.ts';
import { hostArgument, hostName } from '../../../protocol/membership/verdict/view.ts';
import { refuseHandover } from '../../../protocol/model/volumes/handover.ts';
import { copyHostsOf } from '../../../protocol/model/volumes/home.ts';
import { isRemoteVolume, volumeLabel } from '../../../protocol/model/volumes/of-slot.ts';
import { ApiError } from '../../base/api-error.ts';
import { answeredOnly } from '../../between/calls/ask-hosts.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { askVolumes, type VolumeContext } from './call-volumes.ts';

const LOOK_MS = 2_000;

/** Throws if the host lacks one of them, unless `force` is set. `apart` then has a note about it. */
export async function findCompanionCopies(
  member: VolumeContext,
  volume: string,
  host: HostId,
  force = false,
): Promise<{ along: string[]; apart: string[] }> {
  const needed = member.loop.read((state) => volumesNeededWith(state, volume, host));
  if (needed.length === 0) return { along: [], apart: [] };
  const [asked] = answeredOnly(await askVolumes(member, [host], LOOK_MS, needed));
  return member.loop.read((state) => {
    const along = needed.filter((one) => {
      const isRecorded = copyHostsOf(state, one).includes(host);
      const found = asked?.answer.find(({ name }) => name === one);
      // An empty folder that no task has used is no copy.
      return isRemoteVolume(state, one) || (asked ? found && (isRecorded || !found.isEmpty) : isRecorded);
    });
    for (const one of along) orFail(refuseHandover(state, one, host, force));
    const [lacking] = needed.filter((one) => !along.includes(one));
    if (lacking === undefined) return { along, apart: [] };
    const why = `the tasks that use ${volume} also need ${volumeLabel(state, lacking)}, which ${hostName(state, host)} lacks`;
    const move = `\`${shoalCommand('volume', 'move', lacking, '--to', hostArgument(state, host))}\``;
    if (force) return { along, apart: [`${why}: they wait until you run ${move}`] };
    throw new ApiError('BAD_REQUEST', `${why}: add --force, and they wait until you run ${move}`);
  });
}
