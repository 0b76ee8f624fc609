/** Endpoints for volumes: list, inspect, delete, choose a copy, give one up. */

import { z } from 'zod';
import { hasStandby } from '../../../../protocol/auction/standby/fail-over.ts';
import { unfencedPrimaryWarning } from '../../../../protocol/auction/standby/fence.ts';
import type { ApiRoutes, VolumeInfo } from '../../../../protocol/base/contract/api.ts';
import { cleanPath, isBindPath } from '../../../../protocol/base/formats/folder.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { shoalCommand } from '../../../../protocol/base/text/shell-word.ts';
import { volumeHostFault } from '../../../../protocol/control/commands/volumes/volumes.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { findHost } from '../../../../protocol/model/services/find.ts';
import { abandonedWritesOf } from '../../../../protocol/model/volumes/abandoned.ts';
import { forgetVolumeAdvice, isHostGone } from '../../../../protocol/model/volumes/advice.ts';
import { handoverWarnings, refuseHandover } from '../../../../protocol/model/volumes/handover.ts';
import { copyHostsOf, volumeHome } from '../../../../protocol/model/volumes/home.ts';
import { bestStandby } from '../../../../protocol/model/volumes/standbys.ts';
import { isFailingOver } from '../../../../protocol/model/volumes/volume-failover.ts';
import { listVolumes, noSuchVolume, volumeInfo } from '../../../../protocol/views/queries/volumes.ts';
import { ApiError } from '../../../base/api-error.ts';
import type { HostAnswer } from '../../../between/calls/ask-hosts.ts';
import { type PartialMovesContext, withPartialMoves } from '../../../data/move/call-partial.ts';
import { removeAllPartialMoves, removeNamedPartialMove } from '../../../data/move/remove-partial.ts';
import { type GivenUpContext, markGivenUpBackups } from '../../../data/restore/given-up.ts';
import { askStandbyTimes, withStandbySizes, withStandbyTimes } from '../../../data/standby/ask.ts';
import { failOverByHand } from '../../../data/standby/fail-over.ts';
import type { StandbyContext } from '../../../data/standby/open.ts';
import { removeStandbys, standbysToRemove } from '../../../data/standby/remove.ts';
import { acceptReplacedFolder } from '../../../data/volumes/call-folders.ts';
import { askVolumes, type ReportedVolume, removeVolumeCall } from '../../../data/volumes/call-volumes.ts';
import { findCompanionCopies } from '../../../data/volumes/companions.ts';
import { olderCopyNotes, refuseUnsafeVolumeRemoval } from '../../../data/volumes/remove.ts';
import { refuseWhileRemovedWrites } from '../../../data/volumes/removed-writers.ts';
import { tasksFollowingVolumes } from '../../../data/volumes/users.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../../features/inputs/worker.ts';
import type { ApiAnswer } from '../../../loop/core.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';
import { confirmationIn } from '../../requests/query.ts';
import { failoverEndpoints } from './failovers.ts';

export type VolumeParts = StandbyContext & PartialMovesContext;
type Accepted = ApiRoutes['POST /volumes/:volume/accept']['out'];
type Reverted = ApiRoutes['POST /volumes/:volume/revert']['out'];

const LOOK_MS = 2_000;
/** An engine reads every file of all its volumes to measure them. */
const MEASURE_MS = 110_000;
const hostBody = z.strictObject({ host: z.string().min(1) });
const useBody = hostBody.extend({ isShared: z.boolean().optional(), force: z.boolean().optional() });
const nameIn = (request: ApiRequest): string => request.params['volume'] ?? '';

export const volumeEndpoints = {
  ...failoverEndpoints,
  'GET /volumes': async (request) => ({
    data: await withLiveVolumeDetails(request, readState(request, listVolumes)),
  }),
  'GET /volumes/:volume': async (request) => {
    const [volume] = await withLiveVolumeDetails(request, [knownVolume(request)]);
    return { data: volume! };
  },
  'DELETE /volumes/:volume': async (request) => {
    const volume = knownVolume(request);
    // Refuse on a worker: it could delete its own copy, but may not record the deletion.
    refuseOnWorker(memberOf(request));
    const partial = await removeNamedPartialMove(memberOf(request), request, volume);
    if (partial) return { data: partial };
    const standbys = standbysToRemove(volume, request.query.get('host'));
    const isOnlyStandby = request.query.has('host') && standbys.length > 0;
    const copies = isOnlyStandby ? [] : copiesToRemove(request, volume);
    const hosts = volume.copies.map(({ hostId }) => hostId);
    const asked = await look(memberOf(request), hosts, [volume.name]);
    if (!isOnlyStandby)
      readState(request, (state) => refuseUnsafeVolumeRemoval(state, volume, copies, asked));
    // Standbys go first: one that outlives its volume is kept as a volume of its own.
    const gone = await removeStandbys(memberOf(request), volume, standbys, asked);
    if (isOnlyStandby && gone.hosts.length === 0) throw new ApiError('UNREACHABLE', gone.notes.join());
    const goingBack = beforeChange(request, volume.name);
    const staying = await removeAllPartialMoves(memberOf(request), request, volume);
    let kept = {};
    // The copy in use goes last. Otherwise a failure in between would leave tasks with an older one.
    for (const { hostId } of copies.toSorted((a, b) => Number(a.isUsed) - Number(b.isUsed))) {
      await removeVolumeCall.give(memberOf(request), hostId, { volume: volume.name }, volume.name);
      kept = await runAuthorizedCommand(request, { command: 'endVolume', volume: volume.name, host: hostId });
    }
    const devices = asked.flatMap((one) =>
      'answer' in one ? one.answer.flatMap(({ device }) => device ?? []) : [],
    );
    const notes = [
      ...staying,
      ...goingBack(),
      ...gone.notes,
      ...[...new Set(devices)].map((device) => `the files in ${device} are kept`),
    ];
    const emptied = new Set([...copies.map(({ host }) => host), ...gone.hosts]);
    return { ...kept, data: { removed: volume.name, hosts: [...emptied], notes } };
  },
  'POST /volumes/:volume/use': async (request) => {
    const { host: name, isShared, force } = validateBody(useBody, request.body);
    const volume = nameIn(request);
    const host = orFail(readState(request, (state) => findHost(state, name)));
    if (readState(request, (state) => hasStandby(state, volume, host)))
      return failOver(request, volume, host);
    orFail(readState(request, (state) => refuseHandover(state, volume, host, force)));
    if (!force) await refuseWhileRemovedWrites(memberOf(request), volume);
    const [asked] = await look(memberOf(request), [host], [volume]);
    const isThere = asked !== undefined && 'answer' in asked;
    if (
      isThere &&
      asked.answer.length === 0 &&
      !readState(request, (state) => isFailingOver(state, volume, host))
    )
      throw new ApiError('NOT_FOUND', `${name} has no volume ${volume}${standbyHostText(request, volume)}`);
    const notes = isThere && asked.answer[0]?.isEmpty ? [`${volume} on ${name} is empty`] : [];
    notes.push(...readState(request, (state) => unfencedPrimaryWarning(state, volume, host)));
    notes.push(...readState(request, (state) => handoverWarnings(state, [volume], host)));
    const unfit = readState(request, (state) => volumeHostFault(state, volume, host));
    if (unfit && !force)
      throw new ApiError(
        'BAD_REQUEST',
        `${unfit}: choose another copy, or add --force and then change the service or that host`,
      );
    if (unfit) notes.push(unfit);
    const { along, apart } = await findCompanionCopies(memberOf(request), volume, host, force);
    const chosen = { command: 'useVolume', volume, host, isThere, ...confirmationIn(request.query) } as const;
    return decide(request, { ...chosen, along, ...(isShared !== undefined && { isShared }) }, [
      ...notes,
      ...apart,
    ]);
  },
  'POST /volumes/:volume/forget': (request) =>
    decide(request, {
      command: 'forgetVolume',
      volume: knownVolume(request).name,
      ...validateBody(hostBody.partial(), request.body),
    }),
  'POST /volumes/:volume/accept': async (request) => {
    const [volume, name] = [nameIn(request), request.query.get('host')];
    if (!isBindPath(volume) && name !== null)
      throw new ApiError('BAD_REQUEST', `${volume} is not the path of a bind mount: omit --host`);
    if (!isBindPath(volume)) return runAuthorizedCommand(request, { command: 'acceptTakeover', volume });
    const path = cleanPath(volume);
    if (name === null && readState(request, (state) => abandonedWritesOf(state, path)).length > 0) {
      const answer = await runAuthorizedCommand<Accepted>(request, {
        command: 'acceptTakeover',
        volume: path,
      });
      return { ...answer, data: { ...answer.data, isLoss: true } };
    }
    refuseOnWorker(memberOf(request));
    const host = name === null ? null : orFail(readState(request, (state) => findHost(state, name)));
    return { data: { notes: await acceptReplacedFolder(memberOf(request), path, host) } };
  },
  'POST /volumes/:volume/revert': async (request) => {
    const { name, copies, revert } = (await withLiveVolumeDetails(request, [knownVolume(request)]))[0]!;
    if (copies.some(({ isUsed, isMissing }) => isUsed && isMissing))
      throw new ApiError('NOT_FOUND', `${name} is missing on its host: is its disk mounted?`);
    const restarting = readState(request, (state) => tasksFollowingVolumes(state, revert?.volumes ?? []));
    const answer = await runAuthorizedCommand<Reverted>(request, {
      command: 'revertVolume',
      volume: name,
      ...confirmationIn(request.query),
    });
    const { volumes, notes = [] } = answer.data;
    const unmarked = await markGivenUpBackups(memberOf(request), volumes);
    return { ...answer, data: { ...answer.data, notes: [...notes, ...unmarked], restarting } };
  },
} satisfies Partial<ApiHandlers<VolumeParts & GivenUpContext>>;

const standbyHostText = (request: ApiRequest, volume: string): string =>
  readState(request, (state) => {
    const best = bestStandby(state, volume);
    if (best) return `: its standby is on ${hostName(state, best.host)}`;
    const home = volumeHome(state, volume);
    return home !== null && isHostGone(state, home)
      ? `: if it is lost, ${forgetVolumeAdvice(state, volume, home)}`
      : '';
  });

async function failOver(
  request: ApiRequest<VolumeParts>,
  volume: string,
  host: HostId,
): ReturnType<typeof decide> {
  refuseOnWorker(memberOf(request));
  const { name: caller, user } = request.caller;
  const answer = await failOverByHand(memberOf(request), { command: 'takeOver', volume, host, caller, user });
  return { ...answer, data: { ...readState(request, (state) => volumeInfo(state, volume)), ...answer.data } };
}

/** Runs a command on one volume, and returns the volume's new state. */
async function decide(
  request: ApiRequest,
  options: Extract<Command, { command: 'useVolume' | 'forgetVolume' }>,
  notes: string[] = [],
): Promise<ApiAnswer<VolumeInfo & { notes: string[] }>> {
  const along = (options.command === 'useVolume' && options.along) || [];
  const goingBack = [options.volume, ...along].map((name) => beforeChange(request, name));
  const answer = await runAuthorizedCommand<null>(request, options);
  const volume = readState(request, (state) => volumeInfo(state, options.volume));
  return { ...answer, data: { ...volume, notes: [...notes, ...goingBack.flatMap((tell) => tell())] } };
}

/**
 * Call this before a command. Call the returned function after the command, to get a note if tasks now use an
 * older copy.
 */
function beforeChange(request: ApiRequest, name: string): () => string[] {
  const notes = readState(request, (state) => olderCopyNotes(state, volumeInfo(state, name)));
  return () => {
    const home = readState(request, (state) => volumeHome(state, name));
    return home === null ? [] : notes(home);
  };
}

function knownVolume(request: ApiRequest): VolumeInfo {
  const name = nameIn(request);
  return orFail(
    readState(
      request,
      (state) => listVolumes(state).find((one) => one.name === name) ?? noSuchVolume(state, name),
    ),
  );
}

const look = (
  member: VolumeParts,
  hosts: HostId[],
  names: string[],
  isMeasured = false,
): Promise<HostAnswer<ReportedVolume[]>[]> =>
  askVolumes(member, hosts, isMeasured ? MEASURE_MS : LOOK_MS, names, { isMeasured });

/**
 * Marks the copies that their hosts have lost, and adds the times of standbys, and sizes if the client asks
 * for them. Hosts that do not answer add nothing.
 */
export async function withLiveVolumeDetails(
  request: ApiRequest<VolumeParts>,
  listed: VolumeInfo[],
): Promise<VolumeInfo[]> {
  const hosts = new Set(listed.flatMap(({ copies }) => copies.map(({ hostId }) => hostId)));
  const names = listed.map(({ name }) => name);
  const [member, isMeasured] = [memberOf(request), request.query.get('sizes') === 'true'];
  const looking = look(member, [...hosts], names, isMeasured);
  const sized = isMeasured ? await withStandbySizes(member, listed, MEASURE_MS) : listed;
  // Measuring may take minutes, and standbys get new copies meanwhile.
  if (isMeasured) await looking;
  const [asked, times, all] = await Promise.all([
    looking,
    askStandbyTimes(member),
    withPartialMoves(member, sized),
  ]);
  const answers = new Map(asked.flatMap((one) => ('answer' in one ? [[one.host, one.answer] as const] : [])));
  const pauseOf = ({ name, hostId }: VolumeInfo) => {
    const lastPause = answers.get(hostId ?? '')?.find((found) => found.name === name)?.pause;
    return lastPause && { lastPause };
  };
  return all.map((volume) => ({
    ...withStandbyTimes(volume, times),
    ...pauseOf(volume),
    copies: volume.copies.map((copy) => {
      const answer = answers.get(copy.hostId);
      const found = answer?.find(({ name }) => name === volume.name);
      // A file server keeps the files of a volume that an engine has forgotten.
      const isMissing = answer !== undefined && !found && !volume.isRemote;
      return { ...copy, bytes: found?.bytes ?? null, ...(isMissing && { isMissing }) };
    }),
  }));
}

/** Throws if the volume could not be deleted with all its standbys, even once its services are removed. */
export async function refuseUndeletableVolume(
  request: ApiRequest<VolumeParts>,
  volume: VolumeInfo,
): Promise<void> {
  const { name } = volume;
  const copies = copiesToRemove(request, volume);
  const standbys = standbysToRemove(volume, null).filter(({ state }) => state !== 'left');
  const hosts = new Set([...volume.copies, ...standbys].map(({ hostId }) => hostId));
  const asked = await look(memberOf(request), [...hosts], [name]);
  readState(request, (state) =>
    refuseUnsafeVolumeRemoval(state, { ...volume, usedBy: [], services: [] }, copies, asked),
  );
  const silent = standbys.find(({ hostId }) => asked.some((one) => one.host === hostId && 'reason' in one));
  if (silent)
    throw new ApiError(
      'UNREACHABLE',
      `${silent.host}, which has a standby of ${name}, does not answer. If it is lost, run \`${shoalCommand('host', 'rm', silent.host)}\``,
    );
}

type Copies = VolumeInfo['copies'];

/** Returns all copies of the volume, or only the copy on the host that the request names. */
function copiesToRemove(request: ApiRequest, { name, copies }: VolumeInfo): Copies {
  const host = request.query.get('host');
  if (host === null) {
    // A host that is out of the mesh never answers again, so its copy would block the deletion even after
    // `volume forget`.
    const counted = readState(request, (state) => copyHostsOf(state, name));
    return copies.filter(
      ({ state, hostId, isUsed }) => state !== 'left' || isUsed || counted.includes(hostId),
    );
  }
  const found = copies.filter((copy) => copy.host === host || copy.hostId === host);
  if (found.length === 1) return found;
  throw new ApiError(
    'NOT_FOUND',
    `${name} has no copy on ${host}: run \`${shoalCommand('volume', 'inspect', name)}\``,
  );
}
