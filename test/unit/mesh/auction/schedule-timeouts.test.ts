/** The timeout of a scheduled job while the engine is slow to answer (rule J3). */

import { expect, test } from 'vitest';
import { running } from '../../../../sim/engine/engine.ts';
import { deploy, runFor } from '../../../../sim/mesh/mesh.ts';
import { jobSpec } from '../../../../sim/workload/schedule.ts';
import { hostOf } from '../scenario.ts';
import { jobMesh, resultsOn, ticksOn, until } from '../schedules.ts';

test.each([
  ['start', 40],
  ['start and all after it', 70],
] as const)('a run lasts until its container is gone, if the answer to %s is lost', (answer, nextTick) => {
  const mesh = jobMesh(1);
  const h1 = hostOf(mesh, 1);
  deploy(mesh, h1, jobSpec('*/10 * * * * *', 'job:999', { timeout: 3 }));
  h1.engine.trouble.lostAnswers = [answer];
  h1.engine.trouble.timingOut = 1;
  until(mesh, 21);
  h1.engine.trouble.timingOut = 0;
  for (let second = 21; second <= nextTick; second++) {
    runFor(mesh, 1_000);
    expect(running(h1.engine).length).toBeLessThan(2);
  }
  expect(ticksOn([h1])).toEqual([20, nextTick]);
  expect(resultsOn(h1)).toEqual(['running', 'timed-out']);
});
