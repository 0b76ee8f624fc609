import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { isFolder } from '../../../protocol/base/formats/folder.ts';
import { saveFirstText } from '../../../protocol/base/words/volume-info.ts';
import { hostOfCopy, mustKeepFiles } from '../../../protocol/model/volumes/advice.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { Carrier } from '../../between/bulk/session.ts';
import { resultOf } from '../../drivers/engine/copy.ts';
import type { Engine, ExecSession } from '../../drivers/engine/engine.ts';
import { freshFolder, replaceFolder } from '../../drivers/engine/replace-folder.ts';
import { roomIn } from '../../drivers/engine/writing.ts';
import type { Arrival, Arrivals } from '../volumes/arrivals.ts';
import { expectOnHost, expectPlainFolder } from '../volumes/bind-mounts.ts';
import { isUnchangedSpare, markOwnCopy } from '../volumes/spare.ts';
import { stopUsers } from '../volumes/stop-users.ts';
import type { VolumeCarrier } from './carrier.ts';
import { type Keeper, replaceAndKeep } from './former.ts';
import { syncDisk } from './tar.ts';
import { unpack } from './unpack.ts';

/**
 * Writes a volume from an archive. The files are unpacked beside the volume, and replace it only when all have
 * arrived. `mayReplace`: this is a restore, which replaces existing files and restarts their tasks. A `carrier`
 * receives the archive in place of the session's input.
 */
export async function writeVolume(
  engine: Engine & Arrivals,
  volume: string,
  mayReplace: boolean,
  carrier: Carrier<VolumeCarrier> | null = null,
  keeper?: Keeper,
): Promise<ExecSession> {
  let note: string | undefined;
  const arrival = await beginArrival(engine, volume, mayReplace, keeper?.loop);
  const { real } = arrival;
  await makeFresh(real).catch(async (error) => {
    await arrival.end(false);
    throw error;
  });
  // `unpack` reports an input that broke off.
  const input = new PassThrough().on('error', () => undefined);

  async function install(): Promise<void> {
    const { hasRoot } = await (carrier
      ? unpackBy(carrier, freshFolder(real), mayReplace)
      : unpack(input, freshFolder(real), mayReplace));
    if (!hasRoot) refuseNested(real);
    await syncDisk(freshFolder(real));
    note = await swap(engine, volume, arrival, { isRestore: mayReplace, keeper, loop: keeper?.loop });
  }

  const failure = install()
    .then(
      () => null,
      (error) => `${firstLineOf(error)}: nothing was replaced`,
    )
    .then(async (why) => {
      input.destroy();
      // The source of a move gives its copy up after this answer, so the rename must outlast a loss of power.
      const unsaved = why ?? (await syncDisk(real).then(() => null, firstLineOf));
      await arrival.end(why === null);
      return unsaved;
    });
  return {
    ...resultOf(failure, () => note),
    async write(bytes) {
      if (input.writable && !input.write(bytes)) await roomIn(input);
    },
    endInput: () => void input.end(),
    close() {
      if (!input.writableEnded) input.destroy(new Error('the caller is gone'));
    },
  };
}

/** Rejects with a one-line error if the volume's folder cannot, or must not, be replaced. */
export async function beginArrival(
  engine: Engine & Arrivals,
  volume: string,
  mayReplace: boolean,
  loop?: Keeper['loop'],
): Promise<Arrival> {
  const arrival = await engine.arrive(volume);
  try {
    if (!mayReplace && isFolder(volume)) {
      await expectOnHost(engine, volume);
      expectPlainFolder(volume, arrival.real);
    }
    refuseMounts(arrival.real);
    if (!mayReplace) await expectReplaceable(volume, arrival, loop);
    return arrival;
  } catch (error) {
    await arrival.end(false);
    throw error;
  }
}

/** Throws unless the target of a move is empty, or has a copy of an earlier move that nobody has used or changed. */
async function expectReplaceable(volume: string, arrival: Arrival, loop?: Keeper['loop']): Promise<void> {
  if (readdirSync(arrival.real).length === 0) return;
  // After a restore or a `volume use` since the move, the files must stay although they have the spare mark (rule D20).
  const mustKeep = loop?.read((state) => mustKeepFiles(state, volume));
  if (!mustKeep && (await isUnchangedSpare(volume, arrival))) return;
  if (isFolder(volume))
    throw new Error(
      `${volume} already has files on this host, and a move never replaces them: rename that folder, then try again`,
    );
  const host = loop?.read((state) => hostOfCopy(state, volume, state.self));
  throw new Error(`this host has another volume ${volume}, which ${saveFirstText(volume, host)}`);
}

/** Settles only when the carrier's `tar` has stopped writing, since the folder may be deleted next. */
const unpackBy = (carrier: Carrier<VolumeCarrier>, folder: string, mayBePlain: boolean) =>
  carrier.remote.unpack(folder, mayBePlain).finally(() => {
    carrier.end('the archive has ended');
    return carrier.ended;
  });

interface Swap {
  isRestore: boolean;
  loop?: Keeper['loop'] | undefined;
  /** sets the files aside that a restore replaces; otherwise they are deleted */
  keeper?: Keeper | undefined;
  /** runs once the tasks have stopped; if it throws, the former files stay */
  whileStopped?(): void;
  /** runs once the new files are in place, before any task starts */
  beforeStart?(): Promise<void>;
}

/** Returns a note on the files that a restore has replaced. */
export async function swap(
  engine: Engine,
  volume: string,
  arrival: Arrival,
  { isRestore, loop, keeper, whileStopped, beforeStart }: Swap,
): Promise<string | undefined> {
  const freeze = await stopUsers(engine, volume);
  try {
    whileStopped?.();
    await freeze.commit();
    if (!isRestore) {
      // Somebody may have put files there during the copy.
      await expectReplaceable(volume, arrival, loop);
      markOwnCopy(arrival);
    }
    let note: string | undefined;
    if (isRestore && keeper && hasFiles(arrival.real)) note = await replaceAndKeep(keeper, volume, arrival);
    else await replaceFolder(arrival.real);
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

/** Makes the staging folder. An archive without an entry for its top folder leaves the volume's owner and mode. */
export async function makeFresh(folder: string): Promise<void> {
  const found = statSync(folder);
  if (!found.isDirectory()) throw new Error(`${folder} is not a folder: copy the file to its host yourself`);
  const fresh = freshFolder(folder);
  await rm(fresh, { recursive: true, force: true });
  mkdirSync(fresh);
  if (process.getuid?.() === 0) chownSync(fresh, found.uid, found.gid);
  chmodSync(fresh, found.mode);
}

/**
 * A mount point cannot be renamed. A file system that is mounted below the folder would be emptied together with
 * the former files.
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

/** Refuses the result of `tar -cf - data`, which would put the files one folder too deep. A database would start empty. */
function refuseNested(folder: string): void {
  const [only, ...others] = readdirSync(freshFolder(folder), { withFileTypes: true });
  if (!only?.isDirectory() || others.length > 0) return;
  if (readdirSync(folder).length === 0 || existsSync(join(folder, only.name))) return;
  throw new Error(
    `all files in the archive are in ${only.name}/, but the volume has no such folder: pack them with \`tar -C FOLDER -cf - .\``,
  );
}
