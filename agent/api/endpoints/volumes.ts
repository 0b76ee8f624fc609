/** Endpoints for volumes: list, inspect, delete, choose a copy, give one up. */
import { z } from 'zod';
import type { VolumeInfo } from '../../../protocol/contract/api.ts';
import type { HostId } from '../../../protocol/identity.ts';
import type { Command } from '../../../protocol/input.ts';
import { listVolumes, volumeInfo } from '../../../protocol/queries/volumes.ts';
import { findHost, isFailure, notFound } from '../../../protocol/services/find.ts';
import { CallRefused } from '../../calls/opening.ts';
import { remoteRemoveVolume, remoteVolumes, removeVolumeHere } from '../../calls/volumes.ts';
import type { StoredVolume } from '../../engine/engine.ts';
import { firstLineOf } from '../../error-text.ts';
import type { Member } from '../../member.ts';
import { type Asked, askHosts } from '../ask-hosts.ts';
import { readBody } from '../body.ts';
import { type Answer, ApiError, command, type Handlers, memberOf, type Request, read } from '../handler.ts';
import { peerOf, reach } from '../reach.ts';

const LOOK_MS = 2_000;
/** An engine reads every file of all its volumes to measure them. */
const MEASURE_MS = 110_000;
/** An engine deletes a large volume file by file. */
const REMOVE_MS = 30_000;

const hostBody = z.strictObject({ host: z.string().min(1) });
const useBody = hostBody.extend({ isShared: z.boolean().optional() });
const nameIn = (request: Request): string => request.params['volume'] ?? '';

export const volumes = {
  'GET /volumes': async (request) => ({ data: await withSizes(request, read(request, listVolumes)) }),
  'GET /volumes/:volume': async (request) => {
    const [volume] = await withSizes(request, [knownVolume(request)]);
    return { data: volume! };
  },
  'DELETE /volumes/:volume': async (request) => {
    const volume = knownVolume(request);
    // Refuse on a worker: it could delete its own copy, but may not record the deletion.
    if (read(request, (state) => state.identity.role) !== 'operator')
      throw new ApiError('NOT_ALLOWED', 'this host joined as a worker: give the command on an operator host');
    const copies = copiesToRemove(request, volume);
    await refuseNeeded(memberOf(request), volume, copies);
    let kept = {};
    for (const { hostId } of copies) {
      await removeFrom(memberOf(request), volume.name, hostId);
      kept = await command(request, { command: 'endVolume', volume: volume.name, host: hostId });
    }
    return { ...kept, data: { removed: volume.name, hosts: copies.map(({ host }) => host) } };
  },
  'POST /volumes/:volume/use': async (request) => {
    const { host: name, isShared } = readBody(useBody, request.body);
    const volume = nameIn(request);
    const host = read(request, (state) => findHost(state, name));
    if (isFailure(host)) throw new ApiError(host.code, host.message);
    const [asked] = await look(memberOf(request), [host], [volume]);
    const isThere = asked !== undefined && 'answer' in asked;
    if (isThere && asked.answer.length === 0)
      throw new ApiError('NOT_FOUND', `${name} has no volume ${volume}`);
    return decide(request, {
      ...{ command: 'useVolume', volume, host, isThere },
      ...(isShared !== undefined && { isShared }),
    });
  },
  'POST /volumes/:volume/forget': (request) =>
    decide(request, {
      command: 'forgetVolume',
      volume: knownVolume(request).name,
      ...readBody(hostBody, request.body),
    }),
} satisfies Partial<Handlers>;

/** Runs a command on one volume, and returns the volume's new state. */
async function decide(
  request: Request,
  options: Extract<Command, { command: 'useVolume' | 'forgetVolume' }>,
): Promise<Answer<VolumeInfo>> {
  const answer = await command<null>(request, options);
  return { ...answer, data: read(request, (state) => volumeInfo(state, options.volume)) };
}

function knownVolume(request: Request): VolumeInfo {
  const name = nameIn(request);
  const known = read(request, listVolumes);
  const found = known.find((volume) => volume.name === name);
  if (found) return found;
  const { code, message } = notFound(
    'volume',
    name,
    known.map((volume) => volume.name),
  );
  throw new ApiError(code, message);
}

const look = (
  member: Member,
  hosts: HostId[],
  names: string[],
  isMeasured = false,
): Promise<Asked<StoredVolume[]>[]> =>
  askHosts(member, hosts, isMeasured ? MEASURE_MS : LOOK_MS, {
    here: () => member.engine.volumes(names, isMeasured),
    there: (stream, peer) => remoteVolumes(stream, peer, names, isMeasured),
  });

/** Adds the sizes of all copies if the client asks for sizes. Copies on hosts that do not answer have no size. */
async function withSizes(request: Request, listed: VolumeInfo[]): Promise<VolumeInfo[]> {
  if (request.query.get('sizes') !== 'true') return listed;
  const hosts = new Set(listed.flatMap(({ copies }) => copies.map(({ hostId }) => hostId)));
  const names = listed.map(({ name }) => name);
  const asked = await look(memberOf(request), [...hosts], names, true);
  const sizes = new Map(
    asked.flatMap((one) =>
      'answer' in one ? one.answer.map(({ name, bytes }) => [`${one.host} ${name}`, bytes] as const) : [],
    ),
  );
  return listed.map((volume) => ({
    ...volume,
    copies: volume.copies.map((copy) => ({
      ...copy,
      bytes: sizes.get(`${copy.hostId} ${volume.name}`) ?? null,
    })),
  }));
}

type Copies = VolumeInfo['copies'];

/** Returns all copies of the volume, or only the copy on the host that the request names. */
function copiesToRemove(request: Request, { name, copies }: VolumeInfo): Copies {
  const host = request.query.get('host');
  if (host === null) return copies;
  const found = copies.filter((copy) => copy.host === host || copy.hostId === host);
  if (found.length === 1) return found;
  throw new ApiError('NOT_FOUND', `${name} has no copy on ${host}: run \`shoal volume inspect ${name}\``);
}

/**
 * Throws before anything is deleted if a service uses the data or a host does not answer. A volume that is missing
 * on its host may be removed even while a service names it.
 */
async function refuseNeeded(member: Member, { name, usedBy }: VolumeInfo, copies: Copies): Promise<void> {
  const asked = await look(
    member,
    copies.map(({ hostId }) => hostId),
    [name],
  );
  for (const [at, { host, isUsed }] of copies.entries()) {
    const one = asked[at]!;
    if ('reason' in one)
      throw new ApiError(
        'UNREACHABLE',
        `${host}, which has ${name}, does not answer: ${one.reason}. If it is lost, run \`shoal volume forget ${name} --host ${host}\``,
      );
    if (isUsed && usedBy.length > 0 && one.answer.length > 0)
      throw new ApiError('BUSY', `${usedBy.join(', ')} uses ${name}: remove the service first`);
  }
  if (copies.length === 0) throw new ApiError('NOT_FOUND', `${name} has no data yet`);
}

async function removeFrom(member: Member, volume: string, host: HostId): Promise<void> {
  if (host === member.identity.host) {
    const refused = await removeVolumeHere(member.engine, member.loop.command, volume);
    if (refused) throw new ApiError(refused.code, refused.message);
    return;
  }
  const peer = peerOf(member, host);
  try {
    await remoteRemoveVolume(await reach(member, host, AbortSignal.timeout(REMOVE_MS)), peer, volume);
  } catch (error) {
    const code = error instanceof CallRefused ? error.code : 'UNREACHABLE';
    throw new ApiError(code, `${volume} on ${peer.name}: ${firstLineOf(error)}`);
  }
}
