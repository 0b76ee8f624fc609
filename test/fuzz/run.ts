/** Gives rounds of inputs to a surface, and shrinks a round that fails. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createRandom, hash32 } from '../../protocol/base/random.ts';
import type { Surface } from './surface.ts';

export const SURFACES = readdirSync(join(import.meta.dirname, 'surfaces')).map((file) =>
  basename(file, '.ts'),
);

export const loadSurface = async (name: string): Promise<Surface> =>
  (await import(`./surfaces/${name}.ts`)).surface;

/** The same seed and number always give the same inputs. */
export function inputsOf({ make, round }: Surface, seed: number, number: number, most = round): Uint8Array[] {
  const random = createRandom(hash32(`${seed} ${number}`));
  return Array.from({ length: Math.min(round, most) }, (_, index) => make(random, index));
}

export interface Outcome {
  given: number;
  taken: number;
  /** the stack of the error that ended the round */
  fault: string | null;
}

export async function play(surface: Surface, inputs: readonly Uint8Array[]): Promise<Outcome> {
  const outcome: Outcome = { given: 0, taken: 0, fault: null };
  const target = surface.open();
  try {
    for (const input of inputs) {
      outcome.given += 1;
      if (await target.give(input)) outcome.taken += 1;
    }
    target.finish?.();
  } catch (error) {
    outcome.fault = (error instanceof Error && error.stack) || String(error);
  } finally {
    target.close?.();
  }
  return outcome;
}

/** Faults count as one if they were thrown at the same place, by the same caller. */
export const placeOf = (fault: string): string =>
  fault
    .match(/^ +at .*/gm)
    ?.slice(0, 2)
    .join('\n') ?? fault;

/** Leaves out inputs for as long as the same fault shows. */
export async function shrink(surface: Surface, inputs: Uint8Array[], fault: string): Promise<Uint8Array[]> {
  let kept = inputs;
  for (let size = inputs.length >> 1; size > 0; size >>= 1) {
    for (let at = 0; at < kept.length;) {
      const fewer = kept.toSpliced(at, size);
      if (placeOf((await play(surface, fewer)).fault ?? '') === placeOf(fault)) kept = fewer;
      else at += size;
    }
  }
  return kept;
}
