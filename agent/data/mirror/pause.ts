/** Freezes all writers of some volumes for a moment (rules M3, M5). */

import pLimit, { type LimitFunction } from 'p-limit';
import type { BriefFreeze, Engine, VolumeFreeze } from '../../drivers/engine/engine.ts';
import { recordLastPause } from '../volumes/last-pause.ts';

/** The changes of a sync could not be captured within the limit of the pause. */
export class PauseTooLong extends Error {}

export interface PauseRequest {
  volumes: readonly string[];
  limitMs: number;
  /** says how to make a pause of this length shorter */
  advice(ms: number): string;
}

/** One freeze at a time: two may concern one container, and the first thaw would end both. */
const turns = new WeakMap<Engine, LimitFunction>();

export const pauseTooLongError = ({ volumes, limitMs, advice }: PauseRequest): PauseTooLong =>
  new PauseTooLong(
    `the tasks would pause for more than ${limitMs / 1_000} s to copy ${volumes.join(', ')}: ${advice(limitMs)}`,
  );

/**
 * Runs `capture` during one freeze. `capture` gets the time that is left, and returns false if that was too
 * short.
 */
export function whileFrozen(
  engine: Engine,
  pause: PauseRequest,
  capture: (leftMs: number) => Promise<boolean>,
): Promise<{ takenAtMs: number; pauseMs: number }> {
  const { volumes, limitMs } = pause;
  const inTurn = turns.getOrInsertComputed(engine, () => pLimit(1));
  return inTurn(async () => {
    const freeze = (await engine.freezeWriters?.(volumes, limitMs)) ?? (await pauseAll(engine, volumes));
    const passedMs = (): number => Math.max(0, Date.now() - freeze.sinceMs);
    const leftMs = limitMs - passedMs();
    // The child may hang in a call to a slow disk.
    const late = Promise.withResolvers<boolean>();
    const timer = setTimeout(late.resolve, Math.max(0, leftMs), false);
    const isCaptured = await Promise.race([capture(leftMs), late.promise]).finally(() => {
      clearTimeout(timer);
      return freeze.thaw();
    });
    const pauseMs = passedMs();
    const advice = (!isCaptured || 2 * pauseMs >= limitMs) && { advice: pause.advice(pauseMs) };
    for (const volume of volumes) recordLastPause(engine, volume, { ms: pauseMs, limitMs, ...advice });
    if (!isCaptured) throw pauseTooLongError(pause);
    await freeze.check();
    return { takenAtMs: freeze.sinceMs, pauseMs };
  });
}

/** Pauses by the engine's own means, which are slower. */
async function pauseAll(engine: Engine, volumes: readonly string[]): Promise<BriefFreeze> {
  const freezes: VolumeFreeze[] = [];
  const release = async (): Promise<void> =>
    void (await Promise.allSettled(freezes.splice(0).map((one) => one.release())));
  const sinceMs = Date.now();
  try {
    for (const volume of volumes) freezes.push(await engine.freezeVolume(volume));
  } catch (error) {
    await release();
    throw error;
  }
  let checked: Promise<unknown> | undefined;
  return {
    sinceMs,
    thaw() {
      checked ??= Promise.all(freezes.map((one) => one.check()));
      return checked.then(release, release);
    },
    check: async () => void (await checked),
  };
}
