/** Volumes of a Docker engine. */

import { existsSync } from 'node:fs';
import type { VolumePlan } from '../../../../protocol/base/engine.ts';
import { cleanPath, isFolder } from '../../../../protocol/base/formats/folder.ts';
import { HOST_LABEL, MESH_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { isSetAside } from '../../../../protocol/base/formats/standby.ts';
import { deviceOf } from '../../../../protocol/model/services/options/mounts.ts';
import { isVolumeName } from '../../../../protocol/rows/records/volume.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { folderBytes } from '../../../base/system/folder-size.ts';
import { answers } from '../../../base/system/mounts.ts';
import { type StoredVolume, VolumeInUse } from '../contract.ts';
import type { FolderBook } from '../folder-book.ts';
import { emptiness, ensureFolder, isMissing, listFolders } from '../folders.ts';
import { missingPath, missingVolume } from '../missing-volume.ts';
import { isOurs, type Labels, type Owner } from '../owner.ts';
import { mendFolder, useFolder } from '../replace-folder.ts';
import type { Timing } from '../timing.ts';
import { anonymousIn, borrowsData, type WithMounts } from './anonymous.ts';
import { withBody } from './client.ts';
import { CallFailed, type Connection, field, isStatus, nullIfMissing } from './connection.ts';
import { removeContainer } from './stop.ts';

/**
 * Makes sure that the container's volumes exist. Docker would silently create a missing volume, and a database
 * would start empty, as when the disk with its data is not mounted (rule D2). Returns the folders of the volumes that bind a path, by that path.
 */
export async function ensureVolumes(
  connection: Connection,
  volumes: readonly VolumePlan[],
  labels: Record<string, string>,
  ms: number,
): Promise<Map<string, string>> {
  const mountpoints = new Map<string, string>();
  const owned = { [MESH_LABEL]: labels[MESH_LABEL], [HOST_LABEL]: labels[HOST_LABEL] };
  for (const { name, mayCreate, labels: given, made } of volumes) {
    if (isFolder(name)) {
      ensureFolder(name, mayCreate);
      useFolder(name);
      continue;
    }
    const device = deviceOf(made);
    if (device !== undefined && isMissing(device)) throw new CallFailed(missingPath(device));
    const found = await inspect(connection, name, ms);
    if (found && device !== undefined) mountpoints.set(device, found.Mountpoint);
    if (found) useFolder(found.Mountpoint);
    else if (mayCreate) await create(connection, { name, made, labels: { ...given, ...owned } }, ms);
    else throw new CallFailed(missingVolume(name));
  }
  return mountpoints;
}

/** The fields that are read from Docker's description of a volume. */
interface Inspected {
  Driver: string;
  Mountpoint: string;
  Options?: Record<string, string> | null;
}

const inspect = (connection: Connection, name: string, ms: number): Promise<Inspected | null> =>
  connection
    .call<Inspected>(`inspect volume ${name}`, ms, (docker) => docker.getVolume(name).inspect())
    .catch(nullIfMissing);

interface NewVolume extends Pick<VolumePlan, 'name' | 'made'> {
  labels: Record<string, string | undefined>;
}

function create(connection: Connection, { name, labels, made }: NewVolume, ms: number): Promise<Inspected> {
  const body = { Name: name, Labels: labels, ...(made && { Driver: made.driver, DriverOpts: made.options }) };
  return connection.call(`create volume ${name}`, ms, async (docker) => {
    // dockerode returns a handle here, not Docker's answer.
    await docker.createVolume(withBody<object>(body));
    return docker.getVolume(name).inspect();
  });
}

/** Returns options that protect a set-aside volume from `docker volume prune`, which skips volumes with options. They bind-mount the volume's own folder, which changes nothing else (rule F5). */
async function againstPrune(
  connection: Connection,
  name: string,
  ms: number,
): Promise<Pick<VolumePlan, 'made'>> {
  if (!isSetAside(name)) return {};
  const root = field(await connection.call('return its system info', ms, { path: '/info' }), 'DockerRootDir');
  return {
    made: { driver: 'local', options: { type: 'none', o: 'bind', device: `${root}/volumes/${name}/_data` } },
  };
}

/** True if the files of the volume are in its own folder. */
const isPlain = ({ Driver, Options, Mountpoint }: Inspected): boolean =>
  Driver === 'local' && (Object.keys(Options ?? {}).length === 0 || Options?.['device'] === Mountpoint);

/**
 * Returns the folder of a volume, and creates the volume if needed. Throws for a volume with its own driver or
 * options, whose files are elsewhere.
 */
export async function volumeFolder(
  connection: Connection,
  name: string,
  { mesh, host }: Owner,
  ms: number,
  given: Record<string, string> = {},
): Promise<string> {
  if (isFolder(name)) {
    ensureFolder(name, true);
    return name;
  }
  const labels = { ...given, [MESH_LABEL]: mesh() ?? undefined, [HOST_LABEL]: host };
  const found =
    (await inspect(connection, name, ms)) ??
    (await create(connection, { name, labels, ...(await againstPrune(connection, name, ms)) }, ms));
  if (!isPlain(found))
    throw new CallFailed(
      `volume ${name} has a driver or options of its own: copy its files directly from where they are stored`,
    );
  mendFolder(found.Mountpoint);
  if (existsSync(found.Mountpoint)) return found.Mountpoint;
  throw new CallFailed(`the agent cannot see ${found.Mountpoint}, which has the files of ${name}`);
}

/** Turns Docker's error about a missing bind mount source into a short message that names the path. */
export function explainMissing(err: unknown): unknown {
  const path = err instanceof CallFailed && /bind source path does not exist: (\S.*)$/.exec(err.message)?.[1];
  return path ? new CallFailed(missingPath(path), err.status) : err;
}

/** The fields that are read from Docker's lists of volumes. */
interface Listed extends Inspected {
  Name: string;
  Labels?: Labels | null;
  UsageData?: { Size: number } | null;
}

interface Parts {
  connection: Connection;
  owner: Owner;
  timing: Timing;
  book: FolderBook;
}

/** Lists the named volumes that exist, even if shoal did not create them. A path whose file system is not mounted counts as missing. */
export async function listVolumes(
  { connection, timing, book }: Parts,
  names: readonly string[],
  isMeasured: boolean,
  keys: readonly string[] = [],
): Promise<StoredVolume[]> {
  const paths = names.filter(isFolder);
  const folders: StoredVolume[] = [];
  for (const name of paths)
    if (!(await answers(name))) folders.push({ name, bytes: null });
    else if (!book.isBare(name)) folders.push(...listFolders([name]));
  if (paths.length === names.length) return folders;
  const list = async (ms: number, request: { path: string; query?: { type: string } }): Promise<Listed[]> =>
    (field(await connection.call('list volumes', ms, request), 'Volumes') as Listed[] | null) ?? [];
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
  if (isPlain(volume)) return emptiness(Mountpoint);
  const device = Options?.['device'];
  return device === undefined || Options?.['type'] === 'tmpfs' ? {} : { device };
}

/** Docker reports -1 for volumes that it cannot measure, such as plugin volumes. */
const sizeIn = (usage: Listed['UsageData']): number | null => (usage && usage.Size >= 0 ? usage.Size : null);

/** Removes a volume. The folder of a bind mount stays, as shoal cannot know what else it contains. */
export async function removeVolume({ connection, owner, timing, book }: Parts, name: string): Promise<void> {
  if (isFolder(name)) return book.forget(name);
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
 * Removes the ended containers that shoal keeps for their logs, since Docker deletes no volume that a container mounts. Removes none
 * if another container keeps the volume anyway.
 */
async function removeEnded(connection: Connection, owner: Owner, volume: string, ms: number): Promise<void> {
  const query = { all: true, filters: JSON.stringify({ volume: [volume] }) };
  const users = await connection.call<User[]>('list containers', ms, (docker) =>
    docker.listContainers(query),
  );
  const nameOf = ({ Id, Names }: User): string => Names[0]?.slice(1) ?? Id;
  const foreign = users.find(({ Labels }) => !isOurs(owner, Labels ?? {}));
  if (foreign)
    throw new CallFailed(
      `container ${nameOf(foreign)}, which shoal did not start, mounts ${volume}: remove it with \`docker rm\` first`,
    );
  const busy = users.find(({ State }) => State !== 'exited' && State !== 'dead');
  if (busy) throw new VolumeInUse(`volume ${volume} is in use by ${nameOf(busy)}`);
  for (const user of users) {
    // The container's other anonymous volumes must outlive it.
    const found = await connection
      .call<WithMounts>('show a container', ms, (docker) => docker.getContainer(user.Id).inspect())
      .catch(nullIfMissing);
    // The agent removes the containers of a removed service at the same time.
    if (!found) continue;
    const anonymous = await anonymousIn({ connection, owner, callMs: ms }, found);
    await removeContainer(
      connection,
      {
        id: user.Id,
        name: nameOf(user),
        unnamed: anonymous,
        ...(borrowsData(found) && { borrowsData: true }),
      },
      ms,
    );
  }
}
