/**
 * The list of containers that are paused or stopped for a copy. The next agent reads the list, and so does
 * the watchdog once this agent no longer touches the file (rule D21).
 */
import { readFileSync, rmSync, utimesSync } from 'node:fs';
import { writeStateFile } from '../../../base/state-file.ts';
import type { FreezeMethod } from '../contract.ts';

export const THAW_WATCHDOG_TICK_MS = 1_000;
/** The watchdog acts after this many ticks without a touch. */
export const THAW_AFTER_SILENT_TICKS = 15;
/** A shorter gap between two touches cannot have woken the watchdog. */
const LAPSE_MS = 12_000;
/** Prefix of the id of a stopped container. Agents of version 0.2 list the bare ids of paused containers. */
const STOPPED = 'stopped:';

export interface FrozenList {
  /** resolves once the watchdog runs */
  add(id: string, means: FreezeMethod): Promise<void>;
  remove(ids: Iterable<string>): void;
  /** counts how often this agent was silent for so long that the watchdog may have acted */
  lapses(): number;
}

export function readFrozenList(file: string | undefined): Map<string, FreezeMethod> {
  try {
    const listed: string[] = file === undefined ? [] : JSON.parse(readFileSync(file, 'utf8'));
    return new Map(
      listed.map((id) => (id.startsWith(STOPPED) ? [id.slice(STOPPED.length), 'stop'] : [id, 'pause'])),
    );
  } catch {
    return new Map();
  }
}

/** Without a `file` nothing is stored, and no watchdog runs. */
export function openFrozenList(
  file: string | undefined,
  launch: (file: string) => Promise<void>,
  closing: AbortSignal,
): FrozenList {
  const held = readFrozenList(file);
  let watchdog: Promise<void> | undefined;
  let timer: NodeJS.Timeout | undefined;
  let touchedAt = 0;
  let lapses = 0;
  closing.addEventListener('abort', () => clearInterval(timer), { once: true });

  function countLapses(): number {
    if (timer && performance.now() - touchedAt > LAPSE_MS) {
      lapses += 1;
      watchdog = undefined;
    }
    return lapses;
  }

  function touch(path: string): void {
    countLapses();
    try {
      utimesSync(path, new Date(), new Date());
      touchedAt = performance.now();
    } catch {
      // A touch that fails for long counts as a lapse.
    }
  }

  function store(path: string): void {
    countLapses();
    clearInterval(timer);
    if (held.size === 0) {
      [watchdog, timer] = [undefined, undefined];
      rmSync(path, { force: true });
      return;
    }
    const listed = [...held].map(([id, means]) => (means === 'stop' ? STOPPED + id : id));
    timer = setInterval(() => touch(path), THAW_WATCHDOG_TICK_MS).unref();
    touchedAt = performance.now();
    writeStateFile(path, JSON.stringify(listed));
  }

  return {
    async add(id, means) {
      if (file === undefined) return;
      held.set(id, means);
      store(file);
      watchdog ??= launch(file);
      await watchdog;
    },
    remove(ids) {
      const removed = [...ids].filter((id) => held.delete(id));
      if (file !== undefined && removed.length > 0) store(file);
    },
    lapses: countLapses,
  };
}
