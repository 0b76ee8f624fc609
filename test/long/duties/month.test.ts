// A job that runs each minute while one host is away, in virtual time (rule J6). SHOAL_TEST_RUNS=43200 plays
// a month.
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { MAX_RETAINED_PER_SLOT } from '../../../protocol/reconcile/containers/kept.ts';
import { boot, cutPower, startAgent } from '../../../sim/machine/host.ts';
import { deploy, stateOf } from '../../../sim/mesh/mesh.ts';
import { jobSpec } from '../../../sim/workload/schedule.ts';
import { hostOf } from '../../unit/mesh/scenario.ts';
import { jobMesh, resultsOn, sizeOn, ticksOn, until } from '../../unit/mesh/schedules.ts';

const RUNS = Number(process.env['SHOAL_TEST_RUNS'] ?? 360);
const SETTLED = 30;
/** Counters in the rows gain digits, and each host's share of the last ten runs varies. */
const SPARE_BYTES = 2_500;

test(`${RUNS} runs leave the state as large as it was after ${SETTLED}`, { timeout: 0 }, async () => {
  const mesh = jobMesh(3);
  const [h1, h3] = [hostOf(mesh, 1), hostOf(mesh, 3)];
  const afterRun = (run: number): void => until(mesh, run * 60 - 30);
  deploy(mesh, h1, jobSpec('* * * * *', 'job:1'));
  afterRun(3);
  cutPower(h3);
  afterRun(SETTLED);
  const before = sizeOn(h1);
  for (let run = SETTLED + 1; run <= RUNS; run++) {
    afterRun(run);
    const size = sizeOn(h1);
    expect(size.rows).toBeLessThanOrEqual(before.rows + 2);
    expect(size.bytes).toBeLessThan(before.bytes + SPARE_BYTES);
    expect(size.local).toBeLessThanOrEqual(MAX_RETAINED_PER_SLOT);
    await setImmediate();
  }
  console.log(
    `after ${SETTLED} runs: ${JSON.stringify(before)}; after ${RUNS}: ${JSON.stringify(sizeOn(h1))}`,
  );
  boot(h3);
  startAgent(h3);
  afterRun(RUNS + 1);
  expect(ticksOn(mesh.hosts)).toEqual(Array.from({ length: RUNS + 1 }, (_, run) => 20 + run * 60));
  expect(resultsOn(h3)).toEqual(Array(10).fill('succeeded'));
  expect(stateOf(h3).table.digest).toEqual(stateOf(h1).table.digest);
});
