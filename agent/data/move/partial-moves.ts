/**
 * The moves that have begun and not succeeded. The target keeps what has arrived for a day, so that the next
 * move sends only the rest. The source lists the move too, so `volume ls` and `volume rm` find it (rule M11).
 */
import { readFileSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { PARTIAL_MOVE_KEPT_HOURS } from '../../../protocol/base/words/moves.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import { everySeconds } from '../../base/system/periodic.ts';

export interface PartialMove {
  volume: string;
  /** the target */
  host: HostId;
  /** Unix ms at which the target deletes the files */
  untilMs: number;
}

export interface PartialMoveStore {
  /** Leaves out the moves that are under way. */
  list(): PartialMove[];
  /** Lists a move before its first byte. The returned function ends it; `isDone`: nothing is left to keep. */
  begin(volumes: readonly string[], host: HostId): (isDone: boolean) => void;
  /** Forgets a move, and deletes its files if this host is the target. Rejects with a one-line error. */
  drop(volume: string, host: HostId): Promise<void>;
  close(): void;
}

/** `untilMs` is null while the move is under way. */
type Entry = Omit<PartialMove, 'untilMs'> & { untilMs: number | null };

const KEPT_MS = PARTIAL_MOVE_KEPT_HOURS * 3_600_000;
const LOOK_EVERY_S = 60;

const keyOf = (volume: string, host: HostId): string => `${host} ${volume}`;

/** `remove` deletes the files of a move to this host. */
export function openPartialMoveStore(
  file: string,
  self: HostId,
  remove: (volume: string) => Promise<void>,
): PartialMoveStore {
  const entries = new Map<string, Entry>();
  let stopLooking: (() => void) | undefined;

  function store(): void {
    if (entries.size === 0) close();
    else stopLooking ??= everySeconds(LOOK_EVERY_S, expire);
    writePrivateFile(file, JSON.stringify([...entries.values()]));
  }

  /** A full disk must not hide the outcome of a move. The stored entry then expires by itself. */
  const storeIfPossible = (): void => tryOr(undefined, store);

  const list = (): PartialMove[] =>
    [...entries.values()].filter((entry): entry is PartialMove => entry.untilMs !== null);

  function expire(): void {
    for (const { volume, host, untilMs } of list())
      if (untilMs <= Date.now()) drop(volume, host).catch(() => undefined);
  }

  async function drop(volume: string, host: HostId): Promise<void> {
    const key = keyOf(volume, host);
    const entry = entries.get(key);
    if (!entry) return;
    if (entry.untilMs === null) throw new Error(`${volume} is being moved: cancel that move first`);
    if (host === self) await remove(volume);
    if (entries.get(key) === entry) entries.delete(key);
    storeIfPossible();
  }

  function begin(volumes: readonly string[], host: HostId): (isDone: boolean) => void {
    const own: Entry[] = volumes.map((volume) => ({ volume, host, untilMs: null }));
    for (const entry of own) entries.set(keyOf(entry.volume, host), entry);
    storeIfPossible();
    return (isDone) => {
      for (const entry of own) {
        const key = keyOf(entry.volume, host);
        entry.untilMs = Date.now() + KEPT_MS;
        if (isDone && entries.get(key) === entry) entries.delete(key);
      }
      storeIfPossible();
    };
  }

  function close(): void {
    stopLooking?.();
    stopLooking = undefined;
  }

  for (const { volume, host, untilMs } of readEntries(file))
    entries.set(keyOf(volume, host), { volume, host, untilMs: untilMs ?? Date.now() + KEPT_MS });
  if (entries.size > 0) storeIfPossible();
  return { list, begin, drop, close };
}

const readEntries = (file: string): Entry[] => tryOr([], () => [...JSON.parse(readFileSync(file, 'utf8'))]);
