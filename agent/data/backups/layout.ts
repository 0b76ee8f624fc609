/**
 * The layout of a repository. A backup is one snapshot for each volume and image, and a last one with the
 * manifest (rule G3). Their host name is that of the stack or volume, so it stays when the data moves.
 */
import { z } from 'zod';
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import type { DataRewind } from '../../../protocol/model/objects/types/data-returns.ts';
import { type ResticContext, type ResticOptions, runRestic } from './restic.ts';

export const BACKUP_MANIFEST_PATH = '/backup/manifest.json';
export const BACKUP_MANIFEST_TAG = 'manifest';
/**
 * The manifest of a pre-release backup has this tag in place of the usual one, since restic cannot leave a
 * tag out of what `keep` counts (rule G15).
 */
export const BEFORE_RELEASE_TAG = 'before-release';
/** So has the manifest of a backup that lacks a volume. Earlier releases would take it for a whole one. */
export const PARTIAL_TAG = 'partial';
export const SUPERSEDES_TAG = 'supersedes';
export const ANONYMOUS_VOLUMES_TAG = 'anonymous-volumes';

export const pathInRepository = (volume: string): string =>
  isBindPath(volume) ? `/folders${volume}` : `/volumes/${volume}`;

const saved = { snapshot: z.string().regex(/^[0-9a-f]{64}$/), path: z.string().startsWith('/') };

export const hostnamesShape = z.array(z.tuple([z.string(), z.string()]));
const id = z.number().int().nonnegative();
export const savedParentsShape = z.array(
  z.object({ mode: id, uid: id, gid: id, shields: z.boolean().optional() }),
);

/**
 * `host`: the name of the host that had the volume; `takenAt`: the moment of the pause, in Unix ms; `isFile`:
 * a bind mount of a single file; `parents`: the folders above a bind mount
 */
export const manifestVolumeShape = z.object({
  ...saved,
  name: z.string(),
  host: z.string(),
  takenAt: z.number(),
  bytes: z.number(),
  isFile: z.boolean().optional(),
  hostnames: hostnamesShape.optional(),
  parents: savedParentsShape.optional(),
  anonymous: z
    .object({ task: z.string().max(180), path: z.string(), seededBy: z.string().optional() })
    .optional(),
});

const manifest = z.object({
  format: z.literal(1),
  name: z.string(),
  kind: z.enum(['stack', 'volume', 'mesh']),
  /** the start, in Unix ms */
  at: z.number(),
  volumes: z.array(manifestVolumeShape),
  /** the volumes that their hosts could not save; a restore takes them from earlier backups */
  absent: z.array(z.string()).optional(),
  images: z.array(z.object({ ...saved, image: z.string() })),
  /** the definition of a stack; null otherwise */
  stack: z.unknown(),
  /** only for the mesh; `mesh-manifest.ts` reads it */
  mesh: z.unknown().optional(),
});
export type BackupManifest = z.infer<typeof manifest>;

/** Names one backup, and the mesh that has made it. */
export interface BackupRun extends Pick<BackupManifest, 'name' | 'kind' | 'at'> {
  mesh: string;
}

/**
 * `isShared`: later backups may need this snapshot too. It has `shared=` in place of `kind=`, so that earlier
 * releases, which would delete it with its own backup, do not list it.
 */
export const backupTags = ({ kind, at, mesh }: BackupRun, isShared = false): string[] => [
  `${isShared ? 'shared' : 'kind'}=${kind}`,
  `run=${at}`,
  `mesh=${mesh}`,
];

const IMAGE_TAG = 'image=';

/** A manifest has this tag for each snapshot of an image that it needs. */
export const imageTag = (snapshot: string): string => IMAGE_TAG + snapshot;

/** The file of the snapshot that a restore leaves. It has a tag for each volume in use (rule G12). */
export const REWINDS_PATH = '/backup/rewinds';

/** restic would split a tag at a comma. */
const rewindsPrefix = (volume: string): string => `rewinds=${encodeURIComponent(volume)}:`;

export const rewindsTag = (volume: string, all: readonly DataRewind[]): string =>
  rewindsPrefix(volume) + all.map(({ since, at }) => `${since}-${at}`).join('/');

/** Returns the rewinds that a later restore has saved. Undefined: no restore has left the volume in use. */
export function savedRewindsOf({ restoreTags }: ResticSnapshot, volume: string): DataRewind[] | undefined {
  const prefix = rewindsPrefix(volume);
  const text = restoreTags?.find((tag) => tag.startsWith(prefix))?.slice(prefix.length);
  if (text === undefined) return undefined;
  return [...text.matchAll(/(\d+)-(\d+)/g)].map(([, since, at]) => ({
    since: Number(since),
    at: Number(at),
  }));
}

export interface ResticSnapshot extends BackupRun {
  id: string;
  paths: string[];
  isManifest: boolean;
  /** for a manifest: the time of its newest data; a stored backup may lack it */
  dataAt?: number | undefined;
  /** for a manifest: this backup supersedes the one before it, whose data an operator has rolled back */
  supersedes?: boolean | undefined;
  isBeforeRelease?: boolean | undefined;
  isPartial?: boolean | undefined;
  /** for a partial manifest: a checksum of the names of its absent volumes */
  lacks?: string | undefined;
  /** for a manifest: the backup has anonymous volumes, and lacks none that was written by then */
  coversAnonymous?: boolean | undefined;
  /** for a manifest: the snapshots of its images; a stored backup may lack them */
  images?: string[] | undefined;
  /** the tags of the last restore that has gone back since this backup began */
  restoreTags?: string[] | undefined;
}

export const newestDataTime = ({ at, volumes }: Pick<BackupManifest, 'at' | 'volumes'>): number =>
  volumes.length === 0 ? at : Math.floor(Math.max(...volumes.map(({ takenAt }) => takenAt)));

const listed = z.array(
  z.object({
    id: z.string(),
    hostname: z.string(),
    paths: z.array(z.string()),
    tags: z.array(z.string()).nullish(),
  }),
);

/**
 * Returns the snapshots that shoal has made, the oldest backup first. Reading needs no right to write, unless
 * it `locks` the repository.
 */
export async function listResticSnapshots(
  host: ResticContext,
  repository: ResticRepo,
  name?: string,
  { locks, ...options }: ResticOptions & { locks?: boolean } = {},
): Promise<ResticSnapshot[]> {
  const args = ['snapshots', '--json'];
  if (!locks) args.push('--no-lock');
  if (name !== undefined) args.push(`--host=${name}`);
  const all = listed
    .parse(JSON.parse(await runRestic(host, repository, args, options)))
    .flatMap(({ id, hostname, paths, tags }): ResticSnapshot | [] => {
      const tag = (key: string) => tags?.find((one) => one.startsWith(`${key}=`))?.slice(key.length + 1);
      const [kind, at, mesh] = [tag('kind') ?? tag('shared'), Number(tag('run')), tag('mesh')];
      if ((kind !== 'stack' && kind !== 'volume' && kind !== 'mesh') || !Number.isSafeInteger(at) || !mesh)
        return [];
      const dataAt = /^\d{1,15}$/.test(tag('data') ?? '') ? Number(tag('data')) : undefined;
      const isBeforeRelease = tags?.includes(BEFORE_RELEASE_TAG) || undefined;
      const isPartial = tags?.includes(PARTIAL_TAG) || undefined;
      return {
        id,
        paths,
        name: hostname,
        kind,
        at,
        dataAt,
        mesh,
        isManifest: isBeforeRelease ?? isPartial ?? tags?.includes(BACKUP_MANIFEST_TAG) === true,
        isBeforeRelease,
        isPartial,
        lacks: tag('lacks'),
        coversAnonymous: tags?.includes(ANONYMOUS_VOLUMES_TAG) || undefined,
        supersedes: tags?.includes(SUPERSEDES_TAG),
        images: tags?.flatMap((one) => (one.startsWith(IMAGE_TAG) ? one.slice(IMAGE_TAG.length) : [])),
        restoreTags: paths.includes(REWINDS_PATH) ? (tags ?? []) : undefined,
      };
    })
    .sort((a, b) => a.at - b.at);
  const lastRestores = new Map<string, string[] | undefined>();
  for (const one of all.toReversed()) {
    const plan = `${one.mesh} ${one.kind} ${one.name}`;
    one.restoreTags = lastRestores.get(plan) ?? one.restoreTags;
    lastRestores.set(plan, one.restoreTags);
  }
  return all;
}

export async function readBackupManifest(
  host: ResticContext,
  repository: ResticRepo,
  id: string,
  signal?: AbortSignal,
): Promise<BackupManifest> {
  const text = await runRestic(host, repository, ['dump', '--no-lock', id, BACKUP_MANIFEST_PATH], { signal });
  const read = manifest.safeParse(JSON.parse(text));
  if (read.success) return read.data;
  throw new Error(`this version of shoal cannot read the backup ${id.slice(0, 8)}: upgrade it`);
}
