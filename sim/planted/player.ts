/**
 * `node player.ts COPY FIRST LAST PASSED PLAN [all]`: plays seeds of a copy until one breaks an invariant, or
 * all of them.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { PlanOptions } from '../run/plan.ts';

/** Runs are short: most bugs show early, and more seeds can be played in the same time. */
const HOSTS = 5;
const CHAOS_MS = 60_000;

/** Seeds and invariants that also fail without any planted bug. */
interface Passed {
  seeds: number[];
  invariants: string[];
}

const [copy = '.', first = '1', last = first, passed = '{"seeds":[],"invariants":[]}', plan = 'null', all] =
  process.argv.slice(2);
const { seeds, invariants }: Passed = JSON.parse(passed);
const options: PlanOptions = { hosts: HOSTS, chaosMs: CHAOS_MS, ...JSON.parse(plan) };
const load = (path: string): string => pathToFileURL(join(copy, path)).href;
const { playUntilBroken }: typeof import('../run/run.ts') = await import(load('sim/run/run.ts'));

/** Returns the seed's first fault, or null. */
function judge(seed: number): string | null {
  try {
    const { faults, restless } = playUntilBroken(seed, options);
    const faulty = [...faults, ...restless.map((what) => `no messages at rest: ${what} still sent`)];
    return faulty.find((fault) => !invariants.some((name) => fault.startsWith(`${name}:`))) ?? null;
  } catch (error) {
    return `exception: ${error instanceof Error ? error.message.split('\n')[0] : String(error)}`;
  }
}

for (let seed = Number(first); seed <= Number(last); seed++) {
  if (seeds.includes(seed)) continue;
  const fault = judge(seed);
  if (fault === null) continue;
  console.log(JSON.stringify({ seed, fault }));
  if (!all) break;
}
