/** Finds the anonymous volumes that a container has, and hands them to the next container (rule D18). */

import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import type {
  AnonymousVolume,
  AnonymousVolumePlan,
  ContainerPlan,
} from '../../../../protocol/base/engine.ts';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import {
  ANONYMOUS_VOLUMES_LABEL,
  BORROWS_VOLUME_LABEL,
  CLAIM_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import { isAnonymousMount, type SpecMount } from '../../../../protocol/model/services/options/mounts.ts';
import { isScratchPath } from '../../../../protocol/model/volumes/anonymous.ts';
import { declaredAsData } from '../../../../protocol/model/volumes/anonymous-data.ts';
import {
  REDIS_BARE_ARGS_PATTERN,
  REDIS_DIR_PATTERN,
  REDIS_SERVER_PATTERN,
} from '../../../../protocol/model/volumes/persistence.ts';
import { StartBlocked } from '../contract.ts';
import type { ContainerOwner, Labels } from '../owner.ts';
import { type DockerApi, nullIf404 } from './connection.ts';
import { inspectImage, PULLED_IMAGE_INFO_CACHE_MS } from './image.ts';
import { isKeptVolumePath } from './image-files.ts';
import { withTrueStates } from './listed.ts';
import { hasWrittenFile } from './written.ts';

/** The fields that are read from Docker's description of a container. */
export interface InspectedMounts {
  /** id of the image */
  Image: string;
  Created?: string;
  State?: { StartedAt?: string };
  Mounts?: MountPoint[] | null;
  Config: {
    Labels: Labels | null;
    Entrypoint?: string[] | null;
    Cmd?: string[] | null;
    Env?: string[] | null;
    WorkingDir?: string;
  };
  HostConfig: MountOptions;
}

interface MountPoint {
  Type: string;
  Name?: string;
  Source?: string;
  Destination: string;
}

interface MountOptions {
  Mounts?: SpecMount[] | null;
  Tmpfs?: Record<string, string> | null;
  VolumesFrom?: string[] | null;
}

interface Lookup {
  connection: DockerApi;
  owner: ContainerOwner;
  callMs: number;
}

/** An image may write `/data/` for the path that Docker mounts as `/data`. */
const clean = (path: string): string => posix.resolve('/', path);

/** Lists the anonymous volumes among the mounts. Docker names them by 64 hex digits. */
const generated = (mounts: InspectedMounts['Mounts']): { path: string; volume: string }[] =>
  (mounts ?? []).flatMap(({ Type, Name = '', Destination }) =>
    Type === 'volume' && /^[0-9a-f]{64}$/.test(Name) ? { path: clean(Destination), volume: Name } : [],
  );

const show = <T>({ connection, callMs }: Lookup, path: string): Promise<T | null> =>
  connection.call<T>(`show ${path}`, callMs, { path }).catch(nullIf404);

async function lendersOf(lookup: Lookup, { VolumesFrom }: MountOptions): Promise<InspectedMounts[]> {
  const found = await Promise.all(
    (VolumesFrom ?? []).map((from) =>
      show<InspectedMounts>(lookup, `/containers/${from.split(':')[0]}/json`),
    ),
  );
  return found.filter((one) => one !== null);
}

/**
 * True if `docker rm -v` of this container could delete a kept volume of another one. Containers of older
 * agents have no label.
 */
export const borrowsAnonymousVolume = ({ Config, HostConfig }: InspectedMounts): boolean =>
  (HostConfig.VolumesFrom ?? []).length > 0 && Config.Labels?.[BORROWS_VOLUME_LABEL] !== 'false';

async function borrowsLabel(lookup: Lookup, options: MountOptions): Promise<Labels> {
  const lenders = await lendersOf(lookup, options);
  const volumes = await Promise.all(lenders.map((one) => listAnonymousVolumes(lookup, one)));
  const hasData =
    lenders.some(borrowsAnonymousVolume) || volumes.flat().some(({ isKept, isSeeded }) => isKept || isSeeded);
  return lenders.length > 0 ? { [BORROWS_VOLUME_LABEL]: String(hasData) } : {};
}

/**
 * Lists the paths at which a container has a named volume, a bind mount, a tmpfs or a volume of another
 * container.
 */
async function takenPaths(lookup: Lookup, options: MountOptions): Promise<string[]> {
  const { Mounts, Tmpfs } = options;
  const others = await lendersOf(lookup, options);
  const anonymous = (Mounts ?? []).filter(isAnonymousMount).map(({ Target }) => clean(Target));
  return [
    ...(Mounts ?? []).map(({ Target }) => Target),
    ...Object.keys(Tmpfs ?? {}),
    ...others.flatMap((other) => other.Mounts ?? []).map(({ Destination }) => Destination),
  ]
    .map(clean)
    .filter((path) => !anonymous.includes(path));
}

const folderOf = ({ Mounts }: InspectedMounts, volume: string): string | undefined =>
  Mounts?.find(({ Name }) => Name === volume)?.Source;

/**
 * Matches an environment variable of the official Redis and Valkey images. These start the server if the
 * command begins with an option or a config file.
 */
const OF_REDIS_IMAGE = /^(?:REDIS|VALKEY)_(?:VERSION|DOWNLOAD_URL)=/;
/**
 * Only the command can rule out snapshots. A config file is not read, so it counts as having Redis's
 * defaults.
 */
const NO_SNAPSHOTS = /--sentinel\b|--save(?!\s+['"]?\d)/;

/**
 * By default, Redis writes its first snapshot only after an hour, or when it stops. So a drain must not wait
 * to see the file.
 */
function rdbOf(found: InspectedMounts, path: string, volume: string): Pick<AnonymousVolume, 'hasRdb'> {
  const { Entrypoint, Cmd, Env, WorkingDir = '' } = found.Config;
  const command = [...(Entrypoint ?? []), ...(Cmd ?? [])].join(' ');
  const isServer =
    REDIS_SERVER_PATTERN.test(command) ||
    (REDIS_BARE_ARGS_PATTERN.test(Cmd?.[0] ?? '') && Env?.some((one) => OF_REDIS_IMAGE.test(one)));
  const dir = posix.resolve('/', WorkingDir, REDIS_DIR_PATTERN.exec(command)?.[1] ?? '.');
  const willSave = dir === path && isServer && !NO_SNAPSHOTS.test(command);
  const folder = folderOf(found, volume);
  return willSave || (folder && existsSync(`${folder}/dump.rdb`)) ? { hasRdb: true } : {};
}

async function holdsOf(
  found: InspectedMounts,
  path: string,
  volume: string,
  isSeeded: boolean,
): Promise<AnonymousVolume['holds']> {
  const folder = folderOf(found, volume);
  if (!folder || !existsSync(folder)) return undefined;
  if (['appendonlydir', 'appendonly.aof'].some((name) => existsSync(`${folder}/${name}`))) return 'aof';
  const mountPoints = (found.Mounts ?? [])
    .map(({ Destination }) => clean(Destination))
    .flatMap((target) => (target.startsWith(`${path}/`) ? folder + target.slice(path.length) : []));
  // Docker dates the start of a container that has never run to the year 1.
  const startedAt = Date.parse(found.State?.StartedAt ?? '');
  const times = { createdAt: Date.parse(found.Created ?? ''), ...(startedAt > 0 && { startedAt }) };
  return (await hasWrittenFile(folder, mountPoints, isSeeded, times)) ? 'files' : 'nothing';
}

/**
 * Lists the anonymous volumes of one of our containers. Containers of older agents have no label, so their
 * image is asked.
 */
export async function listAnonymousVolumes(
  lookup: Lookup,
  found: InspectedMounts,
): Promise<AnonymousVolume[]> {
  const volumes = generated(found.Mounts).sort((a, b) => (a.path < b.path ? -1 : 1));
  if (volumes.length === 0) return [];
  const labelled = pathsIn(found.Config.Labels?.[ANONYMOUS_VOLUMES_LABEL]);
  const taken = labelled ? [] : await takenPaths(lookup, found.HostConfig);
  const own = volumes.filter(({ path }) => (labelled ? path in labelled : !taken.includes(path)));
  return Promise.all(
    own.map(async ({ path, volume }) => {
      const label = labelled ? labelled[path] : await isKeptVolumePath(lookup, found.Image, path);
      const isSeeded = label === false && (await isSeededPath(lookup, found, path));
      if (label !== true && !isSeeded) return { path, volume, isKept: false };
      const holds = await holdsOf(found, path, volume, isSeeded);
      const isKept = !isSeeded || (holds !== undefined && holds !== 'nothing');
      return { path, volume, isKept, holds, ...rdbOf(found, path, volume), ...(isSeeded && { isSeeded }) };
    }),
  );
}

const hasAnonymousMount = ({ Mounts }: MountOptions, path: string): boolean =>
  (Mounts ?? []).some((mount) => isAnonymousMount(mount) && clean(mount.Target) === path);

/**
 * True for a `VOLUME` that the image fills. A mount without a source at such a path is how a file keeps the
 * image's own folder, such as `node_modules`. The label of an older agent does not tell these apart.
 */
const isSeededPath = async (
  lookup: Lookup,
  { Image, HostConfig }: InspectedMounts,
  path: string,
): Promise<boolean> =>
  !isScratchPath(path) &&
  !hasAnonymousMount(HostConfig, path) &&
  !(await isKeptVolumePath(lookup, Image, path));

const pathsIn = (label: string | undefined): Record<string, unknown> | null =>
  tryOr(null, () => (label === undefined ? null : Object(JSON.parse(label))));

/**
 * Tells for each path at which a new container gets an anonymous volume whether that outlives updates. Null:
 * the image is missing.
 */
async function anonymousPaths(
  lookup: Lookup,
  image: string,
  options: MountOptions,
  maxAgeMs = 0,
): Promise<Map<string, boolean> | null> {
  const found = await inspectImage(lookup.connection, image, lookup.callMs, maxAgeMs);
  if (!found) return null;
  const anonymous = (options.Mounts ?? []).filter(isAnonymousMount).map(({ Target }) => Target);
  const paths = [...Object.keys(found.Config?.Volumes ?? {}), ...anonymous].map(clean);
  const taken = paths.length > 0 ? await takenPaths(lookup, options) : [];
  const kept = new Map<string, boolean>();
  for (const path of paths)
    if (!taken.includes(path)) kept.set(path, await isKeptVolumePath(lookup, found.Id, path));
  return kept;
}

const imageIdOf = async ({ connection, callMs }: Lookup, image: string): Promise<string | undefined> =>
  (await inspectImage(connection, image, callMs, 0))?.Id;

/** Returns the plan with mounts of the volumes that the container takes over. Docker creates the others. */
export async function withAnonymousVolumes(lookup: Lookup, plan: ContainerPlan): Promise<ContainerPlan> {
  const { unnamed, options } = plan;
  const given: MountOptions = options.HostConfig ?? {};
  if (!unnamed) return plan;
  // A tag may have moved since the pull, so the image is asked again whenever volumes are involved.
  const mayHaveNone = unnamed.inherited.length === 0 && !given.VolumesFrom;
  if (
    mayHaveNone &&
    (await anonymousPaths(lookup, plan.image, given, PULLED_IMAGE_INFO_CACHE_MS))?.size === 0
  )
    return plan;
  const paths = await anonymousPaths(lookup, plan.image, given);
  if (!paths || (paths.size === 0 && !given.VolumesFrom)) return plan;
  const sources = new Map<string, string>();
  for (const { path, volume, isKept, onlyImage } of [
    ...(await ofCompose(lookup, unnamed, paths)),
    ...unnamed.inherited,
  ]) {
    if (onlyImage !== undefined && onlyImage !== (await imageIdOf(lookup, plan.image))) continue;
    // Docker would create a missing volume under the old name, and so hide that the files are gone.
    if (!paths.has(path) || !(await show(lookup, `/volumes/${volume}`))) continue;
    sources.set(path, volume);
    paths.set(path, isKept);
  }
  const others = (given.Mounts ?? []).filter(({ Target }) => !sources.has(clean(Target)));
  const Mounts = [...others, ...[...sources].map(([Target, Source]) => ({ Type: 'volume', Source, Target }))];
  const labelOf = (path: string, isKept: boolean): boolean | null => {
    const mount = given.Mounts?.find(({ Target }) => clean(Target) === path);
    if (!unnamed.mayKeep) return null;
    return mount ? (declaredAsData(mount) ?? isKept) || null : isKept;
  };
  const label = Object.fromEntries([...paths].map(([path, isKept]) => [path, labelOf(path, isKept)]));
  return {
    ...plan,
    labels: {
      ...plan.labels,
      ...(await borrowsLabel(lookup, given)),
      [ANONYMOUS_VOLUMES_LABEL]: JSON.stringify(label),
    },
    options: { ...options, HostConfig: { ...options.HostConfig, Mounts } },
  };
}

/**
 * Lists the volumes of the Compose container that the task replaces. Throws StartBlocked while that container
 * writes them.
 */
async function ofCompose(
  { connection, callMs }: Lookup,
  { compose }: AnonymousVolumePlan,
  paths: ReadonlyMap<string, boolean>,
): Promise<AnonymousVolume[]> {
  if (!compose || ![...paths.values()].includes(true)) return [];
  const { project, service, number, mayWait } = compose;
  const label = [`project=${project}`, `service=${service}`, `container-number=${number}`, 'oneoff=False'];
  const filters = JSON.stringify({ label: label.map((one) => `com.docker.compose.${one}`) });
  // Docker lists the newest container first.
  const listed = await connection.call<
    { Id: string; Names: string[]; State: string; Labels?: object; Mounts: MountPoint[] | null }[]
  >('list containers', callMs, (docker) => docker.listContainers({ all: true, filters }));
  // The image of a task may have Compose's labels.
  const ofCompose = listed.filter(({ Labels = {} }) => !(CLAIM_LABEL in Labels));
  const [found] = await withTrueStates(connection, ofCompose, callMs);
  const volumes = generated(found?.Mounts).filter(({ path }) => paths.get(path));
  const [first] = volumes;
  if (!found || !first || ['exited', 'created', 'dead'].includes(found.State))
    return volumes.map((one) => ({ ...one, isKept: true }));
  if (!mayWait) return [];
  const name = found.Names.find((one) => one.lastIndexOf('/') === 0)?.slice(1);
  throw new StartBlocked(
    `waiting for container ${name}, which has the files of ${first.path}: it belongs to the Compose project ${project}, so stop that project first, or use \`shoal deploy --replace-compose\``,
  );
}
