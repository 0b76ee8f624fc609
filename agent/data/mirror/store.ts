/**
 * The mirrors that a host stores. They lie in one volume of the engine, with a catalog that says which copies
 * are complete. The mirror of a bind mount lies beside its folder, since a rename cannot leave a file system.
 */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import pLimit, { type LimitFunction } from 'p-limit';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { writeStateFileAsync } from '../../base/state-file.ts';
import { firstLineOf, oneLine } from '../../base/system/error-text.ts';
import { openLoneBulkChild } from '../../between/bulk/channel.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { mirrorDataPath, mirrorJournalFile } from './paths.ts';
import type { MirrorProgram } from './program.ts';

export const MIRROR_PURPOSES = ['move', 'standby', 'snapshot', 'clone', 'export'] as const;
export type MirrorPurpose = (typeof MIRROR_PURPOSES)[number];

export const MIRROR_PROGRAM_URL = new URL('./program.ts', import.meta.url);
const STORE_VOLUME = 'shoal-mirrors';

export interface CompleteCopy {
  number: number;
  /** by the sender's clock */
  takenAtMs: number;
  note: string | undefined;
}

export interface CatalogEntry {
  volume: string;
  purpose: MirrorPurpose;
  /**
   * The first copy is in the folder, and the others wait in journals. Empty: the folder has no complete copy.
   */
  copies: CompleteCopy[];
  /** the volumes that were taken in the same freeze as the newest copy, with this one */
  together: string[];
  touchedAtMs: number;
}

export interface MirrorSession {
  close(): void;
  /** resolves when no child writes any more */
  ended: Promise<void>;
}

export interface MirrorStore {
  root: string;
  /** the senders that are connected, by the mirror's folder */
  sessions: Map<string, MirrorSession>;
  /** the readers, by the mirror's folder; a reader's controller aborts when its copy is taken away */
  readers: Map<string, Set<AbortController>>;
  /** Opening, patching, taking and removing happen one after the other. */
  inTurn: LimitFunction;
  /** Writes of the catalog happen one after the other. */
  inCatalog: LimitFunction;
}

const stores = new WeakMap<Engine, MirrorStore>();

/** Creates the engine's volume if it does not exist. */
export async function openMirrorStore(engine: Engine): Promise<MirrorStore> {
  const root = realpathSync(await engine.volumeFolder(STORE_VOLUME));
  const store = stores.get(engine) ?? {
    root,
    sessions: new Map(),
    readers: new Map(),
    inTurn: pLimit(1),
    inCatalog: pLimit(1),
  };
  stores.set(engine, store);
  store.root = root;
  return store;
}

/** Null if this host has never had a mirror. */
export const findMirrorStore = async (engine: Engine): Promise<MirrorStore | null> =>
  (await engine.volumes([STORE_VOLUME], false)).length > 0 ? openMirrorStore(engine) : null;

export function mirrorFolder({ root }: MirrorStore, volume: string, purpose: MirrorPurpose): string {
  if (!isBindPath(volume)) return join(root, purpose, volume);
  const real = existsSync(volume) ? realpathSync(volume) : volume;
  return join(dirname(real), `.${basename(real)}.shoal-${purpose}`);
}

const catalogOf = ({ root }: MirrorStore): string => join(root, 'catalog.json');

/**
 * A mirror without its folder has no copy: the folder was installed just before a crash, or deleted by hand.
 */
export function readMirrorCatalog(store: MirrorStore): CatalogEntry[] {
  const file = catalogOf(store);
  const all: CatalogEntry[] = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];
  return all.map((one) =>
    existsSync(mirrorDataPath(mirrorFolder(store, one.volume, one.purpose))) ? one : { ...one, copies: [] },
  );
}

export const catalogEntry = (
  store: MirrorStore,
  volume: string,
  purpose: MirrorPurpose,
): CatalogEntry | undefined =>
  readMirrorCatalog(store).find((one) => one.volume === volume && one.purpose === purpose);

/**
 * Changes the records of some volumes in one step that outlasts a loss of power. Null deletes a record. The
 * agent goes on meanwhile, since a flush may take seconds on a disk that receives a copy.
 */
export const updateMirrorCatalog = (
  store: MirrorStore,
  volumes: readonly string[],
  purpose: MirrorPurpose,
  change: (stored: CatalogEntry) => Partial<CatalogEntry> | null,
): Promise<void> =>
  store.inCatalog(async () => {
    const all = readMirrorCatalog(store);
    const isMeant = (one: CatalogEntry): boolean => one.purpose === purpose && volumes.includes(one.volume);
    const changed = volumes.flatMap((volume) => {
      const blank = { volume, purpose, copies: [], together: [volume], touchedAtMs: 0 };
      const stored = all.find((one) => isMeant(one) && one.volume === volume) ?? blank;
      const fields = change(stored);
      return fields ? { ...stored, touchedAtMs: Date.now(), ...fields } : [];
    });
    await writeStateFileAsync(
      catalogOf(store),
      JSON.stringify([...all.filter((one) => !isMeant(one)), ...changed]),
    );
  });

/** Returns the complete copies, once all pending writes of the catalog are on the disk. */
const syncedCopies = (store: MirrorStore, volume: string, purpose: MirrorPurpose): Promise<CompleteCopy[]> =>
  store.inCatalog(async () => catalogEntry(store, volume, purpose)?.copies ?? []);

export const hasReaders = (store: MirrorStore, volume: string, purpose: MirrorPurpose): boolean =>
  store.readers.has(mirrorFolder(store, volume, purpose));

/**
 * Deletes the indexes and journals of copies that are applied. `isIdle`: no sender is connected, so the files
 * of an unfinished sync are deleted too.
 */
export async function sweepMirror(
  store: MirrorStore,
  volume: string,
  purpose: MirrorPurpose,
  isIdle: boolean,
): Promise<void> {
  try {
    const home = mirrorFolder(store, volume, purpose);
    const numbers = (await syncedCopies(store, volume, purpose)).map(({ number }) => number);
    const [first = 0, last = 0] = [numbers[0], numbers.at(-1)];
    for (const name of await readdir(home)) {
      const number = Number(/-(\d+)$/.exec(name)?.[1]);
      const isApplied = number < first || join(home, name) === mirrorJournalFile(home, first);
      if (isApplied || (isIdle && number > last)) await rm(join(home, name), { force: true });
    }
  } catch {
    // The files only take room, and the next sync tries again.
  }
}

/**
 * Applies the journals of a mirror, oldest first. Call this within `store.inTurn`, and only if the mirror has
 * no reader.
 */
export async function applyJournals(
  store: MirrorStore,
  volume: string,
  purpose: MirrorPurpose,
): Promise<void> {
  const [, ...waiting] = await syncedCopies(store, volume, purpose);
  if (waiting.length === 0) return;
  const home = mirrorFolder(store, volume, purpose);
  const channel = openLoneBulkChild<MirrorProgram>(MIRROR_PROGRAM_URL, {});
  try {
    for (const { number } of waiting) {
      await channel.child.applyJournal(home, number);
      await updateMirrorCatalog(store, [volume], purpose, ({ copies }) => ({
        copies: copies.filter((one) => one.number >= number),
      }));
      await sweepMirror(store, volume, purpose, false);
    }
  } catch (error) {
    throw new Error(`the copy of ${volume} cannot be brought up to date: ${firstLineOf(error)}`);
  } finally {
    channel.close();
    await channel.ended;
  }
}

/**
 * Brings the folders of volumes that were taken together up to date, unless one of them is being read
 * (rule M3).
 */
export async function catchUpMirror(
  store: MirrorStore,
  volume: string,
  purpose: MirrorPurpose,
): Promise<void> {
  const together = catalogEntry(store, volume, purpose)?.together ?? [];
  if (together.some((one) => hasReaders(store, one, purpose))) return;
  for (const one of together) await applyJournals(store, one, purpose);
}

/** The journals stay if this fails, so the next reader or sync tries again, and reports the reason. */
export const catchUpMirrorSoon = (store: MirrorStore, volume: string, purpose: MirrorPurpose): void =>
  void store.inTurn(() => catchUpMirror(store, volume, purpose)).catch(() => undefined);

/**
 * Runs a program such as `cp` or `rm`. Node's own file functions fail on names that are not UTF-8, and would
 * keep the agent busy.
 */
export const runTool = (program: string, ...args: string[]): Promise<void> =>
  new Promise((resolve, reject) => {
    execFile(program, args, (error, _, said) =>
      error ? reject(new Error(oneLine(said || error.message))) : resolve(),
    );
  });

/** An agent without root must first make read-only folders writable. */
export const removeFolder = (folder: string): Promise<void> =>
  runTool('sh', '-c', 'rm -rf "$1" 2>/dev/null || { chmod -R u+rwX "$1"; rm -rf "$1"; }', 'sh', folder);
