/** Lists, reads, installs and removes the mirrors on this host. All functions throw one-line errors. */
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { syncFolder } from '../../base/state-file.ts';
import { folderBytes } from '../../base/system/folder-size.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { prepareVolumeFolder, stagingFolder } from '../../drivers/engine/replace-folder.ts';
import type { VolumeArrivals } from '../volumes/arrivals.ts';
import { mirrorDataPath } from './paths.ts';
import {
  applyJournals,
  catalogEntry,
  catchUpMirror,
  catchUpMirrorSoon,
  findMirrorStore,
  type MirrorPurpose,
  type MirrorStore,
  mirrorFolder,
  readMirrorCatalog,
  removeFolder,
  runTool,
  updateMirrorCatalog,
} from './store.ts';

interface Holding {
  engine: Engine;
}

interface Installer {
  engine: Engine & VolumeArrivals;
}

export interface MirrorCopyInfo {
  /** the moment of the copy: Unix ms, by the sender's clock */
  takenAtMs: number;
  note: string | undefined;
}

export interface ListedMirror {
  volume: string;
  purpose: MirrorPurpose;
  /** the time of the newest complete copy; null: there is none */
  takenAtMs: number | null;
  note: string | undefined;
  touchedAtMs: number;
}

export interface HeldMirrorCopy extends MirrorCopyInfo {
  /** Must only be read. No sync changes the folder before `release`. */
  folder: string;
  /** aborts if the copy is installed or removed meanwhile */
  lost: AbortSignal;
  release(): void;
}

const noCopy = (volume: string): Error => new Error(`this host has no complete copy of ${volume}`);

export async function listMirrors({ engine }: Holding): Promise<ListedMirror[]> {
  const store = await findMirrorStore(engine);
  if (!store) return [];
  return readMirrorCatalog(store).map(({ volume, purpose, copies, touchedAtMs: recordedAtMs }) => {
    const newest = copies.at(-1);
    const touchedAtMs = store.sessions.has(mirrorFolder(store, volume, purpose)) ? Date.now() : recordedAtMs;
    return { volume, purpose, takenAtMs: newest?.takenAtMs ?? null, note: newest?.note, touchedAtMs };
  });
}

/** Measures a mirror with its journals. */
export async function mirrorBytes(
  { engine }: Holding,
  volume: string,
  purpose: MirrorPurpose,
): Promise<number | null> {
  const store = await findMirrorStore(engine);
  return store ? folderBytes(mirrorFolder(store, volume, purpose)) : null;
}

/** Locks the mirror's complete copy for reading. Returns null if there is none. */
export async function acquireMirrorCopy(
  { engine }: Holding,
  volume: string,
  purpose: MirrorPurpose,
): Promise<HeldMirrorCopy | null> {
  const store = await findMirrorStore(engine);
  if (!store) return null;
  return store.inTurn(async () => {
    await catchUpMirror(store, volume, purpose);
    const [copy] = catalogEntry(store, volume, purpose)?.copies ?? [];
    if (!copy) return null;
    const home = mirrorFolder(store, volume, purpose);
    const reader = new AbortController();
    const readers = store.readers.get(home) ?? new Set();
    store.readers.set(home, readers.add(reader));
    const release = (): void => {
      if (!readers.delete(reader) || readers.size > 0) return;
      store.readers.delete(home);
      catchUpMirrorSoon(store, volume, purpose);
    };
    return {
      folder: mirrorDataPath(home),
      takenAtMs: copy.takenAtMs,
      note: copy.note,
      lost: reader.signal,
      release,
    };
  });
}

/** Ends the session and the readers of a mirror. */
async function seize(store: MirrorStore, volume: string, purpose: MirrorPurpose): Promise<void> {
  const home = mirrorFolder(store, volume, purpose);
  const session = store.sessions.get(home);
  session?.close();
  await session?.ended;
  const readers = store.readers.get(home) ?? new Set();
  const lost = [...readers];
  readers.clear();
  store.readers.delete(home);
  for (const reader of lost) reader.abort(new Error(`the copy of ${volume} was removed in the meantime`));
}

/** The record goes last, so that a crash leaves no files that nothing lists. */
async function discard(store: MirrorStore, volume: string, purpose: MirrorPurpose): Promise<void> {
  // Avoid a needless write to the catalog: an incomplete copy may have filled the disk.
  if (catalogEntry(store, volume, purpose)?.copies.length)
    await updateMirrorCatalog(store, [volume], purpose, () => ({ copies: [] }));
  await removeFolder(mirrorFolder(store, volume, purpose));
  await updateMirrorCatalog(store, [volume], purpose, () => null);
}

export async function removeMirror(
  { engine }: Holding,
  volume: string,
  purpose: MirrorPurpose,
): Promise<void> {
  const store = await findMirrorStore(engine);
  await store?.inTurn(async () => {
    if (!catalogEntry(store, volume, purpose)) return;
    await seize(store, volume, purpose);
    await discard(store, volume, purpose);
  });
}

/**
 * Hands the folder of the newest complete copy to `use`, and then removes the mirror. If `use` throws, the
 * mirror stays.
 */
async function consume(
  engine: Engine,
  volume: string,
  purpose: MirrorPurpose,
  use: (folder: string) => Promise<void>,
): Promise<MirrorCopyInfo> {
  const store = await findMirrorStore(engine);
  if (!store) throw noCopy(volume);
  return store.inTurn(async () => {
    await seize(store, volume, purpose);
    await applyJournals(store, volume, purpose);
    const [copy] = catalogEntry(store, volume, purpose)?.copies ?? [];
    if (!copy) throw noCopy(volume);
    await use(mirrorDataPath(mirrorFolder(store, volume, purpose)));
    // The data is in its place, whatever becomes of the index.
    await discard(store, volume, purpose).catch(() => undefined);
    return { takenAtMs: copy.takenAtMs, note: copy.note };
  });
}

async function copyFolder(from: string, to: string): Promise<void> {
  await runTool('cp', '-aT', '--reflink=auto', from, to);
  await runTool('sync', '-f', to);
}

const isOtherDisk = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'EXDEV';

/** Moves the newest complete copy to a path that does not exist. */
export const moveMirrorTo = (
  { engine }: Holding,
  volume: string,
  purpose: MirrorPurpose,
  into: string,
): Promise<MirrorCopyInfo> =>
  consume(engine, volume, purpose, async (folder) => {
    try {
      renameSync(folder, into);
    } catch (error) {
      if (!isOtherDisk(error)) throw error;
      await copyFolder(folder, into);
    }
    await syncFolder(dirname(into));
  });

/**
 * Turns the newest complete copy into a volume, by default the one that it mirrors. Containers with that
 * volume are stopped meanwhile. `keep`: the mirror stays. `aside` is the folder with the volume's former
 * files, if it had any (rule M9).
 */
export async function installMirror(
  context: Installer,
  volume: string,
  purpose: MirrorPurpose,
  { as = volume, keep = false }: { as?: string | undefined; keep?: boolean | undefined } = {},
): Promise<MirrorCopyInfo & { aside: string | null }> {
  const { engine } = context;
  const arrival = await engine.arrive(as);
  const fresh = stagingFolder(arrival.real);
  let aside: string | null = null;
  let isWhole = false;

  async function put(folder: string): Promise<void> {
    const freeze = await engine.freezeVolume(as, 'stop');
    try {
      await freeze.commit();
      aside = replace(arrival.real, folder);
      isWhole = true;
      prepareVolumeFolder(arrival.folder);
      await syncFolder(dirname(arrival.real));
    } finally {
      await freeze.release();
    }
  }

  async function putCopy(folder: string, lost?: AbortSignal): Promise<void> {
    await removeFolder(fresh);
    await copyFolder(folder, fresh);
    lost?.throwIfAborted();
    await put(fresh);
  }

  async function copyHeld(): Promise<MirrorCopyInfo> {
    const whole = await acquireMirrorCopy(context, volume, purpose);
    if (!whole) throw noCopy(volume);
    await putCopy(whole.folder, whole.lost).finally(whole.release);
    return { takenAtMs: whole.takenAtMs, note: whole.note };
  }

  // The copy never waits in the staging folder, which the next agent would delete after a crash.
  const move = (folder: string): Promise<void> =>
    put(folder).catch((error) => (isOtherDisk(error) ? putCopy(folder) : Promise.reject(error)));
  try {
    const taken = await (keep ? copyHeld() : consume(engine, volume, purpose, move));
    return { ...taken, aside };
  } finally {
    await arrival.end(isWhole);
  }
}

/** Renames `by` to `folder`. Returns where the former files are; null if there were none. */
function replace(folder: string, by: string): string | null {
  let aside: string | null = null;
  if (readdirSync(folder).length > 0) {
    const time = new Date().toISOString().replace(/\D/g, '').slice(0, 14);
    aside = join(dirname(folder), `${basename(folder)}.shoal-aside-${time}`);
    while (existsSync(aside)) aside += '+';
    renameSync(folder, aside);
  }
  try {
    renameSync(by, folder);
  } catch (error) {
    if (aside !== null) renameSync(aside, folder);
    throw error;
  }
  return aside;
}
