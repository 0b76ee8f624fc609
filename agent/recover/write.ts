/** Lets restic write a volume or an image on this host. Also serves the call `readBackup`. */
import { linkSync, mkdirSync, opendirSync, readdirSync, rmSync, statfsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { PassThrough } from 'node:stream';
import { z } from 'zod';
import { bytes as size } from '../../protocol/contract/bytes.ts';
import { isEmptyFolder } from '../../protocol/contract/empty-folder.ts';
import { isVolumeName } from '../../protocol/records/volume.ts';
import { runRestic, stopRestic } from '../backups/restic.ts';
import { freshFolder } from '../engine/replace-folder.ts';
import { roomIn } from '../engine/writing.ts';
import type { Member } from '../member.ts';
import type { Operation, Report } from '../operations/operation.ts';
import { readBody } from '../requests/body.ts';
import { syncDisk } from '../volume-data/tar.ts';
import { beginArrival, makeFresh, swap } from '../volume-data/write.ts';
import { repositoryBody } from './repository-body.ts';

const volumeTarget = z.object({
  volume: z.string().refine(isVolumeName, 'this is no name of a volume'),
  bytes: z.number().nonnegative(),
  mayReplace: z.boolean(),
});
const wantedBody = z.object({
  repository: repositoryBody,
  snapshot: z.string().regex(/^[0-9a-f]{8,64}$/),
  path: z.string().startsWith('/'),
  target: z.union([volumeTarget, z.object({ image: z.string().min(1) })]),
});
export type Wanted = z.infer<typeof wantedBody>;

const TARGET = '/target';
const PROGRESS_MS = 500;

export const writeFromBackup =
  (member: Member, body: unknown, signal: AbortSignal): Operation<object> =>
  async (report) => {
    const wanted = readBody(wantedBody, body);
    if ('image' in wanted.target) await writeImage(member, wanted, wanted.target.image, report, signal);
    else await writeFiles(member, wanted, wanted.target, report, signal);
    return {};
  };

/** Returns a function that shows a line, at most twice a second. */
function pacedLine(report: Report): (line: string) => void {
  let shownAt = Number.NEGATIVE_INFINITY;
  return (line) => {
    if (performance.now() - shownAt < PROGRESS_MS) return;
    shownAt = performance.now();
    report({ progress: [line] });
  };
}

/** The files are restored and verified beside the volume, and take its place by a rename (rule G8). */
async function writeFiles(
  member: Member,
  { repository, snapshot, path }: Wanted,
  { volume, bytes, mayReplace }: z.infer<typeof volumeTarget>,
  report: Report,
  signal: AbortSignal,
): Promise<void> {
  const arrival = await beginArrival(member.engine, volume, true);
  const { real } = arrival;
  let isWhole = false;
  try {
    if (!mayReplace) refuseData(real);
    const owner = `restore ${volume}`;
    await stopRestic(member, owner);
    await makeFresh(real);
    refuseFull(real, bytes);
    const show = pacedLine(report);
    // restic gives the top folder its owner and mode only if that folder lies below the target.
    const args = [
      'restore',
      `${snapshot}:${dirname(path)}`,
      '--target',
      TARGET,
      '--no-lock',
      '--verify',
      '--sparse',
      '--json',
    ];
    await runRestic(member, repository, args, {
      mounts: [{ source: freshFolder(real), target: join(TARGET, basename(path)), isWritable: true }],
      onOutput(output) {
        const done = [
          ...Buffer.from(output)
            .toString()
            .matchAll(/"bytes_restored":(\d+),/g),
        ].at(-1)?.[1];
        if (done) show(`restored ${size(Number(done))} of ${size(bytes)} of ${volume}`);
      },
      signal,
      owner,
    });
    await syncDisk(freshFolder(real));
    signal.throwIfAborted();
    await swap(member.engine, volume, arrival, true, () => {
      if (mayReplace) return;
      // A task may have written its first files while restic was running.
      refuseData(real);
      keepPlaceholders(real);
    });
    isWhole = true;
    await syncDisk(real);
  } finally {
    await arrival.end(isWhole);
  }
}

function refuseData(folder: string): void {
  if (!isEmptyFolder(folder, opendirSync)) throw new Error('it has data there, which stays as it is');
}

/** A folder without data may still have a README or a `.gitkeep`. */
function keepPlaceholders(folder: string): void {
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    if (entry.isDirectory()) continue;
    const file = join(entry.parentPath, entry.name);
    const kept = join(freshFolder(folder), relative(folder, file));
    mkdirSync(dirname(kept), { recursive: true });
    rmSync(kept, { force: true });
    linkSync(file, kept);
  }
}

function refuseFull(folder: string, bytes: number): void {
  const { bavail, bsize } = statfsSync(folder);
  if (bavail * bsize < bytes)
    throw new Error(
      `it needs ${size(bytes)}, and the disk has ${size(bavail * bsize)} free: make room, or choose another host with --host`,
    );
}

async function writeImage(
  member: Member,
  { repository, snapshot, path }: Wanted,
  image: string,
  report: Report,
  signal: AbortSignal,
): Promise<void> {
  const { engine, images } = member;
  images.hold(image);
  if (await engine.hasImage(image)) return;
  const archive = new PassThrough().on('error', () => undefined);
  const show = pacedLine(report);
  let length = 0;
  const dump = runRestic(member, repository, ['dump', '--no-lock', snapshot, path], {
    async onOutput(output) {
      length += output.length;
      show(`restored ${size(length)} of ${image}`);
      if (archive.destroyed) throw new Error('the engine has stopped reading');
      if (!archive.write(output)) await roomIn(archive);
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
