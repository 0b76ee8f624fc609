import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { saveBeforeDeleteAdvice } from '../../../protocol/base/words/volume-info.ts';
import { hostArgForCopy, mayOwnCopyHaveDiverged } from '../../../protocol/model/volumes/advice.ts';
import { bindOptionsOf, specsIn } from '../../../protocol/model/volumes/of-slot.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { BulkCarrier } from '../../between/bulk/session.ts';
import type { VolumeShape } from '../../drivers/engine/contract.ts';
import { resultOnlySession } from '../../drivers/engine/copy.ts';
import type { Engine, ExecSession } from '../../drivers/engine/engine.ts';
import type { ParentFolders } from '../../drivers/engine/parents.ts';
import { stagingFolder, swapInStagingFolder } from '../../drivers/engine/replace-folder.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import type { VolumeArrival, VolumeArrivals } from '../volumes/arrivals.ts';
import { expectMountVisible, expectMovableFolder } from '../volumes/bind-mounts.ts';
import { isReplaceableCopy, markStagedReplaceable } from '../volumes/spare.ts';
import { stopVolumeUsers } from '../volumes/stop-users.ts';
import type { VolumeCarrier } from './carrier.ts';
import { replaceVolumeKeepingOld, type SetAsideContext } from './former.ts';
import { syncFileSystemOf } from './tar.ts';
import { unpackArchive } from './unpack.ts';

/**
 * Writes a volume from an archive. The files are unpacked beside the volume, and replace it only when all
 * have arrived. `mayReplace`: this is a restore, which replaces existing files and restarts their tasks. A
 * `carrier` receives the archive in place of the session's input.
 */
export async function writeVolume(
  engine: Engine & VolumeArrivals,
  volume: string,
  mayReplace: boolean,
  carrier: BulkCarrier<VolumeCarrier> | null = null,
  keeper?: SetAsideContext,
  parents?: ParentFolders,
): Promise<ExecSession> {
  let note: string | undefined;
  const arrival = await beginVolumeArrival(engine, volume, mayReplace, keeper?.loop, { parents });
  const { real } = arrival;
  await createStagingFolder(real).catch(async (error) => {
    await arrival.end(false);
    throw error;
  });
  // `unpack` reports an input that broke off.
  const input = new PassThrough().on('error', () => undefined);

  async function install(): Promise<void> {
    const { hasRoot } = await (carrier
      ? unpackBy(carrier, stagingFolder(real), mayReplace)
      : unpackArchive(input, stagingFolder(real), mayReplace));
    if (!hasRoot) refuseNested(real);
    await syncFileSystemOf(stagingFolder(real));
    note = await swapInStaged(engine, volume, arrival, { isRestore: mayReplace, keeper, loop: keeper?.loop });
  }

  const failure = install()
    .then(
      () => null,
      (error) => `${firstLineOf(error)}: nothing was replaced`,
    )
    .then(async (why) => {
      input.destroy();
      // The source of a move gives its copy up after this answer, so the rename must outlast a loss of power.
      const unsaved = why ?? (await syncFileSystemOf(real).then(() => null, firstLineOf));
      await arrival.end(why === null);
      return unsaved;
    });
  return {
    ...resultOnlySession(failure, () => note),
    async write(bytes) {
      if (input.writable && !input.write(bytes)) await waitForStreamDrain(input);
    },
    endInput: () => void input.end(),
    close() {
      if (!input.writableEnded) input.destroy(new Error('the caller is gone'));
    },
  };
}

/** Rejects with a one-line error if the volume's folder cannot, or must not, be replaced. */
export async function beginVolumeArrival(
  engine: Engine & VolumeArrivals,
  volume: string,
  mayReplace: boolean,
  loop?: SetAsideContext['loop'],
  { made = loop?.read((state) => bindOptionsOf(specsIn(state), volume)), parents }: VolumeShape = {},
): Promise<VolumeArrival> {
  const arrival = await engine.arrive(volume, { made, parents });
  try {
    if (!mayReplace && isBindPath(volume)) {
      await expectMountVisible(engine, volume);
      expectMovableFolder(volume, arrival.real);
    }
    refuseMounts(arrival.real);
    if (!mayReplace) await expectReplaceable(volume, arrival, loop);
    return arrival;
  } catch (error) {
    await arrival.end(false);
    throw error;
  }
}

/**
 * Throws unless the target of a move is empty, or has a copy of an earlier move that nobody has used or
 * changed.
 */
async function expectReplaceable(
  volume: string,
  arrival: VolumeArrival,
  loop?: SetAsideContext['loop'],
): Promise<void> {
  if (readdirSync(arrival.real).length === 0) return;
  // After a restore or a `volume use` since the move, the files must stay although they have the spare mark
  // (rule D20).
  const mustKeep = loop?.read((state) => mayOwnCopyHaveDiverged(state, volume));
  if (!mustKeep && (await isReplaceableCopy(volume, arrival))) return;
  if (isBindPath(volume))
    throw new Error(
      `${volume} already has files on this host, and a move never replaces them: rename that folder, then try again`,
    );
  const host = loop?.read((state) => hostArgForCopy(state, volume, state.self));
  throw new Error(`this host has another volume ${volume}, which ${saveBeforeDeleteAdvice(volume, host)}`);
}

/** Settles only when the carrier's `tar` has stopped writing, since the folder may be deleted next. */
const unpackBy = (carrier: BulkCarrier<VolumeCarrier>, folder: string, mayBePlain: boolean) =>
  carrier.remote.unpack(folder, mayBePlain).finally(() => {
    carrier.end('the archive has ended');
    return carrier.ended;
  });

interface Swap {
  isRestore: boolean;
  loop?: SetAsideContext['loop'] | undefined;
  /** sets the files aside that a restore replaces; otherwise they are deleted */
  keeper?: SetAsideContext | undefined;
  /** runs once the tasks have stopped; if it throws, the former files stay */
  whileStopped?(): void;
  /** runs once the new files are in place, before any task starts */
  beforeStart?(): Promise<void>;
}

/** Returns a note on the files that a restore has replaced. */
export async function swapInStaged(
  engine: Engine,
  volume: string,
  arrival: VolumeArrival,
  { isRestore, loop, keeper, whileStopped, beforeStart }: Swap,
): Promise<string | undefined> {
  const freeze = await stopVolumeUsers(engine, volume);
  try {
    whileStopped?.();
    await freeze.commit();
    if (!isRestore) {
      // Somebody may have put files there during the copy.
      await expectReplaceable(volume, arrival, loop);
      markStagedReplaceable(arrival);
    }
    let note: string | undefined;
    if (isRestore && keeper && hasFiles(arrival.real))
      note = await replaceVolumeKeepingOld(keeper, volume, arrival);
    else await swapInStagingFolder(arrival.real);
    await beforeStart?.();
    return note;
  } finally {
    await freeze.release();
  }
}

/** Unlike in a deploy, a README or a file in `lost+found` counts here, since it would be deleted. */
function hasFiles(folder: string): boolean {
  const entries = readdirSync(folder, { withFileTypes: true });
  return entries.some((entry) => !entry.isDirectory() || hasFiles(join(folder, entry.name)));
}

/**
 * Makes the staging folder. An archive without an entry for its top folder leaves the volume's owner and
 * mode.
 */
export async function createStagingFolder(folder: string): Promise<void> {
  const found = statSync(folder);
  if (!found.isDirectory()) throw new Error(`${folder} is not a folder: copy the file to its host yourself`);
  const fresh = stagingFolder(folder);
  await rm(fresh, { recursive: true, force: true });
  mkdirSync(fresh);
  if (process.getuid?.() === 0) chownSync(fresh, found.uid, found.gid);
  chmodSync(fresh, found.mode);
}

/**
 * A mount point cannot be renamed. A file system that is mounted below the folder would be emptied together
 * with the former files.
 */
function refuseMounts(folder: string): void {
  const table = '/proc/self/mountinfo';
  const points = (existsSync(table) ? readFileSync(table, 'utf8').split('\n') : []).map((line) =>
    (line.split(' ')[4] ?? '').replace(/\\(\d{3})/g, (_, code) =>
      String.fromCharCode(Number.parseInt(code, 8)),
    ),
  );
  const point = points.find((one) => `${one}/`.startsWith(`${folder}/`));
  if (point !== undefined)
    throw new Error(
      `${point} is a mount point, so its files cannot be replaced in one step: stop the service and unpack the archive there with tar, or keep the data in a folder below a mount point`,
    );
}

/**
 * Refuses the result of `tar -cf - data`, which would put the files one folder too deep. A database would
 * start empty.
 */
function refuseNested(folder: string): void {
  const [only, ...others] = readdirSync(stagingFolder(folder), { withFileTypes: true });
  if (!only?.isDirectory() || others.length > 0) return;
  if (readdirSync(folder).length === 0 || existsSync(join(folder, only.name))) return;
  throw new Error(
    `all files in the archive are in ${only.name}/, but the volume has no such folder: pack them with \`tar -C FOLDER -cf - .\``,
  );
}
