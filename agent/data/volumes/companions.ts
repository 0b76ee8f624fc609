/**
 * Finds the copies that must be chosen together with one volume's, since its tasks need them all (rule D32).
 */

import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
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

/**
 * Throws if the host lacks one of them. With `force`, which a restore of the mesh sets too, the other volumes
 * keep their data, and `apart` has a note about them.
 */
export async function findCompanionCopies(
  member: VolumeContext,
  volume: string,
  host: HostId,
  force = false,
): Promise<{ along: string[]; apart: string[] }> {
  const needed = member.loop.read((state) => volumesNeededWith(state, volume, host));
  const [first] = needed;
  if (first === undefined) return { along: [], apart: [] };
  const need = (state: State, one: string): string =>
    `the tasks that use ${volume} also need ${volumeLabel(state, one)}`;
  const wait = (state: State, one: string): string =>
    `they wait until you run \`${shoalCommand('volume', 'move', one, '--to', hostArgument(state, host))}\``;
  if (force)
    return {
      along: [],
      apart: [member.loop.read((state) => `${need(state, first)}: ${wait(state, first)}`)],
    };
  const [asked] = answeredOnly(await askVolumes(member, [host], LOOK_MS, needed));
  return member.loop.read((state) => {
    for (const one of needed) {
      const isRecorded = copyHostsOf(state, one).includes(host);
      const found = asked?.answer.find(({ name }) => name === one);
      // An empty folder that no task has used is no copy.
      const isThere = asked ? found && (isRecorded || !found.isEmpty) : isRecorded;
      if (!isThere && !isRemoteVolume(state, one))
        throw new ApiError(
          'BAD_REQUEST',
          `${need(state, one)}, which ${hostName(state, host)} lacks: add --force, and ${wait(state, one)}`,
        );
      orFail(refuseHandover(state, one, host));
    }
    return { along: needed, apart: [] };
  });
}
