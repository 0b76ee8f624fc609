/** Volumes of a Docker engine. */

import { existsSync } from 'node:fs';
import type { VolumePlan } from '../../../../protocol/base/engine.ts';
import { cleanPath, isBindPath } from '../../../../protocol/base/formats/folder.ts';
import { HOST_ID_LABEL, MESH_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { isSetAsideName } from '../../../../protocol/base/formats/standby.ts';
import { bindDeviceOf } from '../../../../protocol/model/services/options/mounts.ts';
import { isVolumeName } from '../../../../protocol/rows/records/volume.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { folderBytes } from '../../../base/system/folder-size.ts';
import { isMountResponsive } from '../../../base/system/mounts.ts';
import type { BindMountLedger } from '../bind-mount-ledger.ts';
import type { VolumeShape } from '../contract.ts';
import { type StoredVolume, VolumeInUse } from '../contract.ts';
import { emptyFolderFlag, ensureBindFolder, isPathMissing, listFolderVolumes } from '../folders.ts';
import { missingPathError, missingVolumeError } from '../missing-volume.ts';
import { type ContainerOwner, isOurContainer, type Labels } from '../owner.ts';
import { createParentFolders } from '../parents.ts';
import { prepareVolumeFolder, recoverFolderSwap } from '../replace-folder.ts';
import type { EngineTiming } from '../timing.ts';
import { borrowsAnonymousVolume, type InspectedMounts, listAnonymousVolumes } from './anonymous.ts';
import { dockerodeOptions } from './client.ts';
import { type DockerApi, DockerFailed, getField, isStatus, nullIf404 } from './connection.ts';
import { withTrueStates } from './listed.ts';
import { removeContainer } from './stop.ts';

/**
 * Makes sure that the container's volumes exist. Docker would silently create a missing volume, and a
 * database would start empty, as when the disk with its data is not mounted (rule D2). Returns the folders of
 * the volumes that bind a path, by that path.
 */
export async function ensureVolumes(
  connection: DockerApi,
  volumes: readonly VolumePlan[],
  labels: Record<string, string>,
  ms: number,
): Promise<Map<string, string>> {
  const mountpoints = new Map<string, string>();
  const owned = { [MESH_ID_LABEL]: labels[MESH_ID_LABEL], [HOST_ID_LABEL]: labels[HOST_ID_LABEL] };
  for (const { name, mayCreate, labels: given, made } of volumes) {
    if (isBindPath(name)) {
      ensureBindFolder(name, mayCreate);
      prepareVolumeFolder(name);
      continue;
    }
    const device = bindDeviceOf(made);
    if (device !== undefined && isPathMissing(device)) throw new DockerFailed(missingPathError(device));
    const found = await inspect(connection, name, ms);
    if (found && device !== undefined) mountpoints.set(device, found.Mountpoint);
    if (found) prepareVolumeFolder(found.Mountpoint);
    else if (mayCreate) await create(connection, { name, made, labels: { ...given, ...owned } }, ms);
    else throw new DockerFailed(missingVolumeError(name));
  }
  return mountpoints;
}

/** The fields that are read from Docker's description of a volume. */
interface Inspected {
  Driver: string;
  Mountpoint: string;
  Options?: Record<string, string> | null;
}

const inspect = (connection: DockerApi, name: string, ms: number): Promise<Inspected | null> =>
  connection
    .call<Inspected>(`inspect volume ${name}`, ms, (docker) => docker.getVolume(name).inspect())
    .catch(nullIf404);

interface NewVolume extends Pick<VolumePlan, 'name' | 'made'> {
  labels: Record<string, string | undefined>;
}

function create(connection: DockerApi, { name, labels, made }: NewVolume, ms: number): Promise<Inspected> {
  const body = { Name: name, Labels: labels, ...(made && { Driver: made.driver, DriverOpts: made.options }) };
  return connection.call(`create volume ${name}`, ms, async (docker) => {
    // dockerode returns a handle here, not Docker's answer.
    await docker.createVolume(dockerodeOptions<object>(body));
    return docker.getVolume(name).inspect();
  });
}

/**
 * Returns options that protect a set-aside volume from `docker volume prune`, which skips volumes with
 * options. They bind-mount the volume's own folder, which changes nothing else (rule F5).
 */
async function againstPrune(
  connection: DockerApi,
  name: string,
  ms: number,
): Promise<Pick<VolumePlan, 'made'>> {
  if (!isSetAsideName(name)) return {};
  const root = getField(
    await connection.call('return its system info', ms, { path: '/info' }),
    'DockerRootDir',
  );
  return {
    made: { driver: 'local', options: { type: 'none', o: 'bind', device: `${root}/volumes/${name}/_data` } },
  };
}

/** A volume that binds a folder gets that folder, unless it has files that the mesh knows nothing about. */
async function optionsOfNew(
  connection: DockerApi,
  name: string,
  made: VolumePlan['made'],
  ms: number,
): Promise<Pick<VolumePlan, 'made'>> {
  const device = bindDeviceOf(made);
  if (!made || device === undefined) return againstPrune(connection, name, ms);
  ensureBindFolder(device, true);
  if (emptyFolderFlag(device).isEmpty) return { made };
  throw new DockerFailed(
    `${name} binds ${device}, which already has files on this host: move them away first`,
  );
}

/** True if the files of the volume are in its own folder. */
const isPlain = ({ Driver, Options, Mountpoint }: Inspected): boolean =>
  Driver === 'local' && (Object.keys(Options ?? {}).length === 0 || Options?.['device'] === Mountpoint);

/**
 * Returns the folder of a volume, and creates the volume if needed. Throws for a volume whose driver or
 * options lead to no folder of this host.
 */
export async function dockerVolumeFolder(
  connection: DockerApi,
  name: string,
  { mesh, host }: ContainerOwner,
  ms: number,
  given: Record<string, string> = {},
  { made, parents }: VolumeShape = {},
): Promise<string> {
  if (isBindPath(name)) {
    createParentFolders(name, parents);
    ensureBindFolder(name, true);
    return name;
  }
  const labels = { ...given, [MESH_ID_LABEL]: mesh() ?? undefined, [HOST_ID_LABEL]: host };
  const found =
    (await inspect(connection, name, ms)) ??
    (await create(connection, { name, labels, ...(await optionsOfNew(connection, name, made, ms)) }, ms));
  const device = isPlain(found)
    ? undefined
    : bindDeviceOf({ driver: found.Driver, options: found.Options ?? {} });
  if (!isPlain(found) && device === undefined)
    throw new DockerFailed(
      `volume ${name} has a driver or options of its own: copy its files directly from where they are stored`,
    );
  const folder = device ?? found.Mountpoint;
  recoverFolderSwap(folder);
  if (existsSync(folder)) return folder;
  throw new DockerFailed(`the agent cannot see ${folder}, which has the files of ${name}`);
}

/** Turns Docker's error about a missing bind mount source into a short message that names the path. */
export function explainMissingBindSource(err: unknown): unknown {
  const path =
    err instanceof DockerFailed && /bind source path does not exist: (\S.*)$/.exec(err.message)?.[1];
  return path ? new DockerFailed(missingPathError(path), err.status) : err;
}

/** The fields that are read from Docker's lists of volumes. */
interface Listed extends Inspected {
  Name: string;
  Labels?: Labels | null;
  UsageData?: { Size: number } | null;
}

interface Parts {
  connection: DockerApi;
  owner: ContainerOwner;
  timing: EngineTiming;
  book: BindMountLedger;
}

/**
 * Lists the named volumes that exist, even if shoal did not create them. A path whose file system is not
 * mounted counts as missing.
 */
export async function listDockerVolumes(
  { connection, timing, book }: Parts,
  names: readonly string[],
  isMeasured: boolean,
  keys: readonly string[] = [],
): Promise<StoredVolume[]> {
  const paths = names.filter(isBindPath);
  const folders: StoredVolume[] = [];
  for (const name of paths)
    if (!(await isMountResponsive(name))) folders.push({ name, bytes: null });
    else if (!book.isBare(name)) folders.push(...listFolderVolumes([name]));
  if (paths.length === names.length) return folders;
  const list = async (ms: number, request: { path: string; query?: { type: string } }): Promise<Listed[]> =>
    (getField(await connection.call('list volumes', ms, request), 'Volumes') as Listed[] | null) ?? [];
  const measured = isMeasured
    ? await list(timing.measureMs, { path: '/system/df', query: { type: 'volume' } })
    : [];
  const sizes = new Map(measured.map(({ Name, UsageData }) => [Name, UsageData]));
  const listed = await list(timing.callMs, { path: '/volumes' });
  const wanted = new Set(names);
  const found = listed.filter(
    ({ Name, Labels }) =>
      wanted.has(Name) || (keys.includes(Labels?.[COMPOSE_KEY] ?? '') && isVolumeName(Name)),
  );
  const volumes: StoredVolume[] = [];
  for (const volume of found) {
    let bytes = sizeIn(sizes.get(volume.Name));
    // Docker measures no volume with options, which every set-aside volume has.
    if (isMeasured && isPlain(volume)) bytes ??= await folderBytes(volume.Mountpoint);
    volumes.push({ name: volume.Name, bytes, ...contentOf(volume) });
  }
  return [...volumes, ...folders];
}

const COMPOSE_KEY = 'com.docker.compose.volume';

/** Docker mounts a volume with a driver or options only for a container, so its folder tells nothing. */
function contentOf(volume: Inspected): Pick<StoredVolume, 'isEmpty' | 'device'> {
  const { Options, Mountpoint } = volume;
  if (isPlain(volume)) return emptyFolderFlag(Mountpoint);
  const device = Options?.['device'];
  return device === undefined || Options?.['type'] === 'tmpfs' ? {} : { device };
}

/** Docker reports -1 for volumes that it cannot measure, such as plugin volumes. */
const sizeIn = (usage: Listed['UsageData']): number | null => (usage && usage.Size >= 0 ? usage.Size : null);

/** Removes a volume. The folder of a bind mount stays, as shoal cannot know what else it contains. */
export async function removeDockerVolume(
  { connection, owner, timing, book }: Parts,
  name: string,
): Promise<void> {
  if (isBindPath(name)) return book.forget(name);
  const ms = timing.removeMs;
  const device = (await inspect(connection, name, ms))?.Options?.['device'];
  await removeEnded(connection, owner, name, ms).catch((error) => {
    // Status 409: the removal of a container is under way already.
    throw isStatus(error, 409) ? new VolumeInUse(firstLineOf(error)) : error;
  });
  try {
    await connection.call(`remove volume ${name}`, ms, (docker) => docker.getVolume(name).remove());
  } catch (error) {
    if (isStatus(error, 409)) throw new VolumeInUse(firstLineOf(error));
    if (!isStatus(error, 404)) throw error;
  }
  if (device !== undefined) book.forget(cleanPath(device));
}

/** The fields that are read from Docker's list of containers. */
interface User {
  Id: string;
  Names: string[];
  State: string;
  Labels: Labels | null;
}

/**
 * Removes the ended containers that shoal keeps for their logs, since Docker deletes no volume that a
 * container mounts. Removes none if another container keeps the volume anyway.
 */
async function removeEnded(
  connection: DockerApi,
  owner: ContainerOwner,
  volume: string,
  ms: number,
): Promise<void> {
  const query = { all: true, filters: JSON.stringify({ volume: [volume] }) };
  const listed = await connection.call<User[]>('list containers', ms, (docker) =>
    docker.listContainers(query),
  );
  const users = await withTrueStates(connection, listed, ms);
  const nameOf = ({ Id, Names }: User): string => Names[0]?.slice(1) ?? Id;
  const foreign = users.find(({ Labels }) => !isOurContainer(owner, Labels ?? {}));
  if (foreign)
    throw new DockerFailed(
      `container ${nameOf(foreign)}, which shoal did not start, mounts ${volume}: remove it with \`docker rm\` first`,
    );
  const busy = users.find(({ State }) => State !== 'exited' && State !== 'dead');
  if (busy) throw new VolumeInUse(`volume ${volume} is in use by ${nameOf(busy)}`);
  for (const user of users) {
    // The container's other anonymous volumes must outlive it.
    const found = await connection
      .call<InspectedMounts>('show a container', ms, (docker) => docker.getContainer(user.Id).inspect())
      .catch(nullIf404);
    // The agent removes the containers of a removed service at the same time.
    if (!found) continue;
    const anonymous = await listAnonymousVolumes({ connection, owner, callMs: ms }, found);
    await removeContainer(
      connection,
      {
        id: user.Id,
        name: nameOf(user),
        unnamed: anonymous,
        ...(borrowsAnonymousVolume(found) && { borrowsData: true }),
      },
      ms,
    );
  }
}
