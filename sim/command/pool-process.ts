/** One process of pool.ts. It plays each seed that it gets and answers with the result. */
import type { PlanOptions } from '../run/plan.ts';
import { judgeSeed } from '../run/verdict.ts';
import { START_MS } from '../world/world.ts';
import type { SeedResult } from './pool.ts';

const options: PlanOptions = JSON.parse(process.argv[2] ?? '{}');

process.on('message', (seed: number) => {
  const { failures, outcome } = judgeSeed(seed, options);
  const result: SeedResult = {
    seed,
    failures,
    digest: outcome?.digest ?? 0,
    virtualMs: outcome ? outcome.mesh.world.now - START_MS : 0,
    counters: outcome?.counters ?? {},
  };
  process.send?.(result);
});
