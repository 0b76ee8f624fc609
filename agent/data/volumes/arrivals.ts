/**
 * Keeps a list of the volumes whose files are being written on this host, and cleans up after each copy, also
 * after a loss of power. A volume that a copy has created is hidden from deploys and tasks until it has all
 * its files (rule D21).
 */

import { existsSync, readdirSync, readFileSync, realpathSync, renameSync, rmdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineEvent } from '../../../protocol/base/engine.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { bindDeviceOf } from '../../../protocol/model/services/options/mounts.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import type { VolumeShape } from '../../drivers/engine/contract.ts';
import { type Engine, VolumeInUse } from '../../drivers/engine/engine.ts';
import {
  hasReplaceableMark,
  recoverFolderSwap,
  removeReplacedFolder,
  stagingFolder,
} from '../../drivers/engine/replace-folder.ts';
import { isReplaceableCopy } from './spare.ts';

/**
 * Where the files go that a restore replaces. `name` is their set-aside volume, if any. `path` is missing
 * until that volume exists.
 */
interface Place {
  path?: string;
  name?: string | undefined;
}

export interface VolumeArrival {
  /** the volume's folder as the engine names it */
  folder: string;
  /** the same folder with symbolic links resolved */
  real: string;
  /**
   * Records where the former files go, so that the next agent finds them. Call this before the place is
   * created, and again before the folder is renamed to it.
   */
  willKeepAt(place: Place): void;
  /** Cleans up. `isWhole`: the new files are in place, so the mesh is to list this copy. Never throws. */
  end(isWhole: boolean): Promise<void>;
}

export interface VolumeArrivals {
  /** Begins a copy into a volume, which is created if it does not exist. Rejects with a one-line error. */
  arrive(volume: string, shape?: VolumeShape): Promise<VolumeArrival>;
}

interface Entry {
  /**
   * `new`: the copy has created the volume; `existing`: the volume was there; `whole`: all files are in place
   */
  stage: 'new' | 'existing' | 'whole';
  real?: string;
  /** the places that were tried for the former files, in their order */
  places?: Place[];
}

/** Records in the mesh that this host has a copy of the volume. */
type Note = (volume: string) => Promise<void>;

const RETRY_MS = 1_000;
/** timeout for the cleanup after a copy that has just been given up */
const CLEANUP_MS = 5_000;

export function withVolumeArrivals<E extends Engine>(
  engine: E,
  file: string,
  note: Note,
): E & VolumeArrivals {
  const list = arrivalList(engine, file, note);
  let listener: (event: EngineEvent) => void = () => undefined;
  const wrapped: Pick<Engine, 'start' | 'perform' | 'volumes' | 'close'> = {
    start(report) {
      listener = report;
      engine.start(report);
      list.tidyAll();
    },
    perform(op) {
      const awaited = op.op === 'start' && op.container.volumes?.find(({ name }) => list.isHidden(name));
      if (!awaited) return engine.perform(op);
      const reason = `waiting until ${awaited.name} is copied`;
      setImmediate(() =>
        listener({ event: 'startFailed', claim: op.container.claim, reason, isBlocked: true }),
      );
    },
    volumes: async (...asked) => (await engine.volumes(...asked)).filter(({ name }) => !list.isHidden(name)),
    close() {
      list.close();
      return engine.close();
    },
  };
  return { ...engine, ...wrapped, arrive: list.arrive };
}

function arrivalList(engine: Engine, file: string, note: Note) {
  const entries = tryOr(
    new Map<string, Entry>(),
    () => new Map<string, Entry>(JSON.parse(readFileSync(file, 'utf8'))),
  );
  /** volumes that are being written or cleaned up now */
  const busy = new Set<string>();
  /** copies under way; each resolves after its cleanup, with true if it is complete */
  const ends = new Map<string, Promise<boolean>>();
  let isClosed = false;

  function store(volume: string, entry?: Entry): void {
    if (entry) entries.set(volume, entry);
    else entries.delete(volume);
    writePrivateFile(file, JSON.stringify([...entries]));
  }

  /** Tries again later if that fails, as while the engine is down. */
  async function tidy(volume: string, entry: Entry | undefined): Promise<void> {
    busy.add(volume);
    try {
      if (!entry) return;
      if (entry.stage === 'whole') store(volume, entry);
      if (await cleanUp(engine, volume, entry)) await note(volume);
      await listKeptFiles(engine, entry, note);
      store(volume);
    } catch {
      setTimeout(tidyAll, RETRY_MS).unref();
    } finally {
      busy.delete(volume);
    }
  }

  function tidyAll(): void {
    for (const [volume, entry] of entries) if (!isClosed && !busy.has(volume)) void tidy(volume, entry);
  }

  async function arrive(volume: string, shape?: VolumeShape): Promise<VolumeArrival> {
    // Never start right after a copy that has completed: its source may be about to give its own files up.
    const end = ends.get(volume);
    const isTaken = end && (await Promise.race([end, sleep(CLEANUP_MS, true, { ref: false })]));
    if (isTaken || busy.has(volume) || entries.has(volume))
      throw new Error(`another copy into ${volume} has not finished yet: try again`);
    const book = engine.folders?.book;
    const bound = bindDeviceOf(shape?.made) ?? volume;
    // The disk would hide the new files when it comes back (rule D25).
    if (book?.isBare(bound))
      throw new Error(
        `${bound} is on a mount point with nothing mounted: mount its disk, or run \`${shoalCommand('volume', 'accept', bound)}\` first`,
      );
    busy.add(volume);
    try {
      const stage = (await engine.volumes([volume], false)).length === 0 ? 'new' : 'existing';
      store(volume, { stage });
      const folder = await engine.volumeFolder(volume, undefined, shape);
      const real = realpathSync(folder);
      store(volume, { stage, real });
      const { promise, resolve } = Promise.withResolvers<boolean>();
      ends.set(volume, promise);
      const places: Place[] = [];
      const willKeepAt = (place: Place): void => {
        places.push(place);
        store(volume, { stage, real, places });
      };
      const finish = async (isWhole: boolean): Promise<void> => {
        if (isWhole && book?.knows(bound)) tryOr(undefined, () => book.accept(bound));
        await tidy(volume, { stage: isWhole ? 'whole' : stage, real, places });
        if (ends.get(volume) === promise) ends.delete(volume);
        resolve(isWhole);
      };
      return { folder, real, willKeepAt, end: finish };
    } catch (error) {
      await tidy(volume, entries.get(volume));
      throw error;
    }
  }

  const close = (): void => {
    isClosed = true;
  };
  return { arrive, tidyAll, close, isHidden: (volume: string) => entries.get(volume)?.stage === 'new' };
}

/**
 * Deletes the staging folders, and a volume that an interrupted copy has created. Returns true if a complete
 * copy stays that the mesh may not know.
 */
async function cleanUp(engine: Engine, volume: string, { stage, real, places }: Entry): Promise<boolean> {
  if (real !== undefined) {
    // An agent that dies between the two renames of a restore leaves the volume without a folder.
    const kept = places?.findLast(({ path }) => path !== undefined && existsSync(path))?.path;
    if (kept !== undefined && !existsSync(real)) renameSync(kept, real);
    recoverFolderSwap(real);
    await rm(stagingFolder(real), { recursive: true, force: true });
    await removeReplacedFolder(real);
  }
  if (stage !== 'new') return stage === 'whole' || (real !== undefined && hasReplaceableMark(real));
  if ((await engine.volumes([volume], false)).length === 0) return false;
  const folder = await engine.volumeFolder(volume);
  // Files with the spare mark come from a move whose source has not heard that they arrived. Those of a bind
  // mount stay.
  const isSpareCopy = !isBindPath(volume) && (await isReplaceableCopy(volume, { folder, real: folder }));
  if (readdirSync(folder).length > 0 && !isSpareCopy) return true;
  try {
    if (isBindPath(volume)) rmdirSync(folder);
    else await engine.removeVolume(volume);
    return false;
  } catch (error) {
    if (error instanceof VolumeInUse) return true;
    throw error;
  }
}

/** Lists a set-aside volume that the mesh has not heard of, and deletes one that has got no files. */
async function listKeptFiles(engine: Engine, { places = [] }: Entry, note: Note): Promise<void> {
  const { name, path } = places.findLast((place) => place.name !== undefined) ?? {};
  if (name === undefined || (await engine.volumes([name], false)).length === 0) return;
  const folder = path ?? (await engine.volumeFolder(name));
  if (existsSync(folder) && readdirSync(folder).length > 0) await note(name);
  else await engine.removeVolume(name);
}
