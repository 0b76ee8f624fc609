/** Plays a copy with a planted bug until an invariant breaks, from several first seeds. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { PlanOptions } from '../run/plan.ts';
import { invariantOf } from '../run/verdict.ts';

const run = promisify(execFile);
const PLAYER = join(import.meta.dirname, 'player.ts');
/** Distance between two first seeds, larger than the number played from one. */
const APART = 10_000;
/** An invariant that breaks more often than this without any planted bug proves nothing. */
const MAX_CHANCE = 0.01;

export interface Catch {
  seed: number;
  fault: string;
}

/** One attempt: the number of seeds played, and what was found; null if the limit was reached. */
export interface Attempt {
  played: number;
  caught: Catch | null;
}

/** The seeds and invariants that fail even without a planted bug. */
export interface Noise {
  seeds: number[];
  invariants: string[];
}

const SILENCE: Noise = { seeds: [], invariants: [] };

/** Finds what fails in the unmodified copy, from each of the first seeds. */
export async function noiseOf(clean: string, starts: number, limit: number): Promise<Noise> {
  const bad: Catch[] = [];
  for (let start = 0; start < starts; start++)
    bad.push(...(await badSeeds(clean, firstSeed(start), firstSeed(start) + limit - 1, SILENCE, 'all')));
  const names = bad.map(({ fault }) => invariantOf(fault));
  const most = Math.max(1, MAX_CHANCE * starts * limit);
  const invariants = [...new Set(names)].filter((name) => names.filter((n) => n === name).length > most);
  return { seeds: bad.map(({ seed }) => seed), invariants };
}

/** Plays from the first seed on until something fails that does not fail without the bug. */
export async function hunt(buggy: string, start: number, limit: number, noise: Noise): Promise<Attempt> {
  const first = firstSeed(start);
  const [caught = null] = await badSeeds(buggy, first, first + limit - 1, noise, 'first');
  return { played: caught ? caught.seed - first + 1 : limit, caught };
}

/**
 * Like `hunt`, under a plan of the bug's own. The same seed is also played without the bug and must pass,
 * since nothing else shows what such a plan breaks anyway.
 */
export async function huntUnder(
  plan: PlanOptions,
  [buggy, clean]: [buggy: string, clean: string],
  start: number,
  limit: number,
): Promise<Attempt> {
  const first = firstSeed(start);
  const last = first + limit - 1;
  for (let from = first; from <= last;) {
    const [caught] = await badSeeds(buggy, from, last, SILENCE, 'first', plan);
    if (!caught) break;
    const { seed } = caught;
    const anyway = await badSeeds(clean, seed, seed, SILENCE, 'all', plan);
    if (anyway.length === 0) return { played: seed - first + 1, caught };
    from = seed + 1;
  }
  return { played: limit, caught: null };
}

const firstSeed = (start: number): number => 1 + start * APART;

async function badSeeds(
  copy: string,
  first: number,
  last: number,
  noise: Noise,
  wanted: 'first' | 'all',
  plan: PlanOptions = {},
): Promise<Catch[]> {
  const args = [PLAYER, copy, String(first), String(last), JSON.stringify(noise), JSON.stringify(plan)];
  const { stdout } = await run(process.execPath, wanted === 'all' ? [...args, 'all'] : args, {
    maxBuffer: 1 << 24,
  });
  return stdout
    .split('\n')
    .filter((line) => line.startsWith('{"seed":'))
    .map((line) => {
      const found: unknown = JSON.parse(line);
      return {
        seed: Number(Reflect.get(Object(found), 'seed')),
        fault: String(Reflect.get(Object(found), 'fault')),
      };
    });
}
