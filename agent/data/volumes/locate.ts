/**
 * Looks for the files of a volume that a backup names. If they are not there, its tasks wait for them
 * (rule D22).
 */
import { z } from 'zod';
import { allowedRestoreHosts } from '../../../protocol/auction/placement/lost-data.ts';
import type { LocateVolumeResult } from '../../../protocol/base/contract/backup.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { isLostGivenUpSince, lostHostName } from '../../../protocol/model/volumes/lost.ts';
import { isVolumeUsedBy, servicesUsingVolume } from '../../../protocol/model/volumes/of-slot.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import { ApiError } from '../../base/api-error.ts';
import type { RouteRequest } from '../../between/operations/own-routes.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { type ApiAnswer, type Core, submitCommand } from '../../loop/core.ts';
import { askVolumes, type VolumeContext } from './call-volumes.ts';

const LOOK_MS = 5_000;

const locateBody = z.strictObject({
  hostName: z.string(),
  host: z.string().min(1).optional(),
  isShared: z.boolean().optional(),
  isGlobal: z.boolean().optional(),
  at: z.iso.datetime(),
  dryRun: z.boolean().optional(),
  hostnames: z.array(z.tuple([z.string(), z.string()])).optional(),
});

export async function locateVolume(
  member: Core & VolumeContext,
  request: RouteRequest,
): Promise<ApiAnswer<LocateVolumeResult>> {
  const { hostName, host, isShared, isGlobal, at, dryRun, hostnames } = validateBody(
    locateBody,
    request.body,
  );
  const volume = request.params['volume'] ?? '';
  if (!isVolumeName(volume)) throw new ApiError('BAD_REQUEST', `'${volume}' is not a valid volume name`);
  const caller = request.caller.name;
  const sharing = isShared === undefined ? {} : { isShared };
  const hosts = isGlobal
    ? member.loop.read((state) => allowedRestoreHosts(state, volume))
    : [host ?? []].flat();
  const isThere = hosts.length > 0 && (await haveFiles(member, hosts, volume));
  // Read the state after the wait: a `volume restore` may have ended meanwhile.
  const isLost = member.loop.read((state) => lostHostName(state, volume) !== null);
  if (!isLost && member.loop.read((state) => isSettled(state, volume, Date.parse(at))))
    return { data: 'settled' };
  if (hostnames && !dryRun) await submitCommand(member, { command: 'nameTasks', volume, hostnames });
  if (!isThere) {
    const kept =
      isLost || dryRun
        ? {}
        : await submitCommand(member, { command: 'loseVolume', caller, volume, hostName, ...sharing });
    return { ...kept, data: 'lost' };
  }
  if (dryRun || (isGlobal && !isLost)) return { data: 'found' };
  const kept = await submitCommand(
    member,
    isGlobal
      ? { command: 'forgetVolume', caller, volume }
      : { command: 'useVolume', caller, volume, host: hosts[0]!, isThere, ...sharing, isImplied: true },
  );
  return { ...kept, data: 'found' };
}

/** True if tasks have the volume already, or an operator has let them start empty. */
const isSettled = (state: State, volume: string, backupAt: number): boolean =>
  isLostGivenUpSince(state, volume, backupAt) ||
  servicesUsingVolume(state, volume).some((service) => isVolumeUsedBy(state, service, volume));

/** An empty volume or folder does not count: operators often create those when they set up a new host. */
async function haveFiles(member: Core & VolumeContext, hosts: HostId[], volume: string): Promise<boolean> {
  const asked = await askVolumes(member, hosts, LOOK_MS, [volume]);
  return asked.every((one) => 'answer' in one && one.answer.some(({ isEmpty }) => !isEmpty));
}
