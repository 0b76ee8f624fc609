/** Lets restic write a volume or an image on this host. Also serves the call `readBackup`. */

import {
  existsSync,
  linkSync,
  mkdirSync,
  opendirSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  statfsSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { PassThrough } from 'node:stream';
import { z } from 'zod';
import { isEmptyFolder } from '../../../protocol/base/formats/empty-folder.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import type { MeshId } from '../../../protocol/base/identity.ts';
import { formatByteRate, formatBytes as size } from '../../../protocol/base/text/bytes.ts';
import { volumeLabel } from '../../../protocol/model/volumes/of-slot.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import type { OnProgress, Operation } from '../../between/operations/operation.ts';
import { createParentFolders } from '../../drivers/engine/parents.ts';
import { stagingFolder } from '../../drivers/engine/replace-folder.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import type { RequirementsContext } from '../../features/gather/lacks.ts';
import type { ImageManager } from '../../features/images/open.ts';
import { validateBody } from '../../features/inputs/body.ts';
import type { Core } from '../../loop/core.ts';
import { hostnamesShape, savedParentsShape } from '../backups/layout.ts';
import { resticRepoShape } from '../backups/request.ts';
import { type ResticContext, runRestic, stopRestic } from '../backups/restic.ts';
import { formerFilesNote, freePathBeside } from '../tar/former.ts';
import { syncFileSystemOf } from '../tar/tar.ts';
import { beginVolumeArrival, createStagingFolder, swapInStaged } from '../tar/write.ts';
import type { VolumeArrivals } from '../volumes/arrivals.ts';
import type { VolumeContext } from '../volumes/call-volumes.ts';
import { runCoreCommand } from '../volumes/decide.ts';
import { stopVolumeUsers } from '../volumes/stop-users.ts';

const volumeTarget = z.object({
  volume: z.string().refine(isVolumeName, 'this is not a valid volume name'),
  bytes: z.number().nonnegative(),
  isFile: z.boolean(),
  mayReplace: z.boolean(),
  /** the present files have just come from the same backup, with an outer bind mount */
  isInner: z.boolean().optional(),
  batch: z.number().int().nonnegative().optional(),
  hostnames: hostnamesShape.optional(),
  /** for a volume that binds a folder, and whose services are restored after it */
  made: z.object({ driver: z.string(), options: z.record(z.string(), z.string()) }).optional(),
  parents: savedParentsShape.optional(),
});
type VolumeTarget = z.infer<typeof volumeTarget>;
const wantedBody = z.object({
  repository: resticRepoShape,
  snapshot: z.string().regex(/^[0-9a-f]{8,64}$/),
  path: z.string().startsWith('/'),
  target: z.union([volumeTarget, z.object({ image: z.string().min(1) })]),
});
export type RestoreWriteRequest = z.infer<typeof wantedBody>;

export type RestoreContext = Core &
  VolumeContext &
  RequirementsContext &
  ResticContext & { engine: VolumeArrivals; identity: { mesh: MeshId }; images: Pick<ImageManager, 'hold'> };

type Writing = {
  member: RestoreContext;
  wanted: RestoreWriteRequest;
  report: OnProgress;
  signal: AbortSignal;
};

const TARGET = '/target';
const PROGRESS_MS = 500;

export const writeFromBackup =
  (member: RestoreContext, body: unknown, signal: AbortSignal): Operation<object> =>
  async (report) => {
    const wanted = validateBody(wantedBody, body);
    const [writing, { target }] = [{ member, wanted, report, signal }, wanted];
    if (!('image' in target))
      return { note: await (target.isFile ? writeFile : writeFolder)(writing, target), at: Date.now() };
    member.images.hold(target.image);
    const isKept = await member.engine.hasImage(target.image);
    if (!isKept) await writeImage(writing, target.image);
    return { isKept };
  };

/** Returns a function that shows the restored bytes and their rate, at most twice a second. */
function pacedLine(report: OnProgress): (done: number, whole: string) => void {
  const begunAt = performance.now();
  let shownAt = Number.NEGATIVE_INFINITY;
  return (done, whole) => {
    if (performance.now() - shownAt < PROGRESS_MS) return;
    shownAt = performance.now();
    report({ progress: [`restored ${size(done)} of ${whole}, ${formatByteRate(done, shownAt - begunAt)}`] });
  };
}

const ownerOf = (volume: string): string => `restore ${volume}`;

/** Restores and verifies the files in `source`, which restic sees as `target`. */
async function restore(
  { member, wanted, report, signal }: Writing,
  { volume, bytes, source, target }: VolumeTarget & { source: string; target: string },
): Promise<void> {
  const { repository, snapshot, path } = wanted;
  refuseFull(source, bytes);
  const show = pacedLine(report);
  const label = member.loop.read((state) => volumeLabel(state, volume));
  const flags = ['--no-lock', '--verify', '--sparse', '--json'];
  await runRestic(
    member,
    repository,
    ['restore', `${snapshot}:${dirname(path)}`, '--target', TARGET, ...flags],
    {
      mounts: [{ source, target, isWritable: true }],
      onOutput(output) {
        const text = Buffer.from(output).toString();
        const done = [...text.matchAll(/"bytes_restored":(\d+),/g)].at(-1)?.[1];
        if (done) show(Number(done), `${size(bytes)} of ${label}`);
      },
      signal,
      owner: ownerOf(volume),
    },
  );
  await syncFileSystemOf(source);
  signal.throwIfAborted();
}

/** The files are restored and verified beside the volume, and take its place by a rename (rule G8). */
async function writeFolder(writing: Writing, into: VolumeTarget): Promise<string | undefined> {
  const { member, wanted } = writing;
  const { volume, mayReplace, batch, hostnames = [] } = into;
  const arrival = await beginVolumeArrival(member.engine, volume, true, member.loop, into);
  const { real } = arrival;
  let isWhole = false;
  try {
    if (!mayReplace) refuseData(real);
    await stopRestic(member, ownerOf(volume));
    await createStagingFolder(real);
    // restic gives the top folder its owner and mode only if that folder lies below the target.
    const target = join(TARGET, basename(wanted.path));
    await restore(writing, { ...into, source: stagingFolder(real), target });
    const note = await swapInStaged(member.engine, volume, arrival, {
      isRestore: true,
      // Without `mayReplace` the folder has only placeholders, which stay in it.
      keeper:
        mayReplace && !isJustRestored(real, into)
          ? { engine: member.engine, loop: member.loop, batch }
          : undefined,
      whileStopped() {
        if (mayReplace) return;
        // A task may have written its first files while restic was running.
        refuseData(real);
        keepPlaceholders(real);
      },
      async beforeStart() {
        isWhole = true;
        await runCoreCommand(member.loop, { command: 'nameTasks', volume, hostnames }).catch(() => undefined);
      },
    });
    await syncFileSystemOf(real);
    return note;
  } finally {
    await arrival.end(isWhole);
  }
}

/** Restores the bind mount of a single file. A task that came first has made an empty folder in its place. */
async function writeFile(writing: Writing, into: VolumeTarget): Promise<string | undefined> {
  const { member, wanted } = writing;
  const { volume, mayReplace } = into;
  if (!isBindPath(volume))
    throw new Error(
      'the backup is a single file, which cannot be restored into a named volume: specify a path, or mount the folder that contains the file',
    );
  const real = existsSync(volume) ? realpathSync(volume) : volume;
  const source = stagingFolder(real);
  await stopRestic(member, ownerOf(volume));
  rmSync(source, { recursive: true, force: true });
  createParentFolders(real, into.parents);
  mkdirSync(source, { mode: 0o700 });
  let note: string | undefined;
  try {
    await restore(writing, { ...into, source, target: TARGET });
    const freeze = await stopVolumeUsers(member.engine, volume);
    try {
      const found = statSync(real, { throwIfNoEntry: false });
      if (found && (found.isDirectory() || !mayReplace)) refuseData(real);
      await freeze.commit();
      if (found?.isDirectory()) rmdirSync(real);
      const kept = found?.isFile() && !isJustRestored(real, into) ? freePathBeside(member, real) : null;
      if (kept !== null) linkSync(real, kept);
      renameSync(join(source, basename(wanted.path)), real);
      if (kept !== null) note = formerFilesNote(volume, kept);
    } finally {
      await freeze.release();
    }
    await syncFileSystemOf(dirname(real));
    return note;
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}

/**
 * True if an outer bind mount has just brought these files. A link there may lead to older ones. `batch` is
 * the start of the restore.
 */
const isJustRestored = (real: string, { isInner = false, batch = 0 }: VolumeTarget): boolean =>
  isInner && statSync(real).birthtimeMs >= batch;

function refuseData(folder: string): void {
  if (!isEmptyFolder(folder, opendirSync))
    throw new Error('the volume already has data on that host, which is left unchanged');
}

/** A folder without data may still have a README or a `.gitkeep`. */
function keepPlaceholders(folder: string): void {
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (entry.isDirectory()) continue;
    const file = join(entry.parentPath, entry.name);
    const kept = join(stagingFolder(folder), relative(folder, file));
    mkdirSync(dirname(kept), { recursive: true });
    rmSync(kept, { force: true });
    linkSync(file, kept);
  }
}

function refuseFull(folder: string, bytes: number): void {
  const { bavail, bsize } = statfsSync(folder);
  if (bavail * bsize < bytes)
    throw new Error(
      `it needs ${size(bytes)}, but the disk has only ${size(bavail * bsize)} free: free up disk space, or choose another host with --host`,
    );
}

async function writeImage({ member, wanted, report, signal }: Writing, image: string): Promise<void> {
  const { repository, snapshot, path } = wanted;
  const { engine } = member;
  const archive = new PassThrough().on('error', () => undefined);
  const show = pacedLine(report);
  let length = 0;
  const dump = runRestic(member, repository, ['dump', '--no-lock', snapshot, path], {
    async onOutput(output) {
      length += output.length;
      show(length, image);
      if (archive.destroyed) throw new Error('Docker has stopped reading the archive');
      if (!archive.write(output)) await waitForStreamDrain(archive);
    },
    signal,
  }).then(
    () => void archive.end(),
    (error) => void archive.destroy(error),
  );
  try {
    await engine.loadImage(image, archive);
  } catch (error) {
    throw archive.errored ?? error;
  } finally {
    archive.destroy();
    await dump;
  }
  if (!(await engine.hasImage(image))) throw new Error('the saved archive does not contain it');
}
