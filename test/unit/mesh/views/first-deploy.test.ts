/** How long the first deploy of a crashing service waits, and how much it prints, in virtual time. */

import { expect, it } from 'vitest';
import { plainLines } from '../../../../cli/follow/wait/wait-display.ts';
import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import { pairSpecsWithResults } from '../../../../protocol/base/wait/standing.ts';
import { progressRowsOf } from '../../../../protocol/base/wait/wait-rows.ts';
import { createDeployWait, type WaitLimits } from '../../../../protocol/base/wait/waiting.ts';
import { listServices } from '../../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';
import { order } from '../whole/stack.ts';

/** The app crashes 2 s after each start, until the second `mendedAt`. */
function deploy(images: string[], mendedAt = Infinity, limits: WaitLimits = {}) {
  let seconds = 0;
  const image = (name: string) =>
    name === 'app:1' && seconds < mendedAt ? { exitMs: 2_000, exitCode: 1 } : {};
  const mesh = releaseMesh(3, { image });
  const host = hostOf(mesh, 1);
  const specs = images.map((name) => service(name));
  const results = order<DeployResult[]>(
    mesh,
    { command: 'deploy', stack: null, services: specs, ...limits },
    host,
  );
  const judgeNow = createDeployWait(pairSpecsWithResults(specs, results), limits);
  const due = plainLines();
  const lines: string[] = [];
  for (; ; seconds += 0.25) {
    const state = stateOf(host);
    const tasks = [...state.services.values()].flatMap((one) => serviceTasks(state, one));
    const { standings, isOver } = judgeNow(mesh.world.now, {
      services: listServices(state),
      tasks,
      ageOf: () => 0,
    });
    if (isOver) return { isGood: standings.every(({ isDone }) => isDone), seconds, lines };
    lines.push(...due(mesh.world.now, standings.flatMap(progressRowsOf)));
    runFor(mesh, 250);
  }
}

it.each([
  [['app:1'], 25, 8],
  [['app:1', 'db:1'], 70, 20],
])('%j fails within %i s and %i lines', (images, mostSeconds, mostLines) => {
  const { isGood, seconds, lines } = deploy(images);
  expect(isGood).toBe(false);
  expect(seconds).toBeLessThan(mostSeconds);
  expect(lines.length).toBeLessThanOrEqual(mostLines);
  expect(lines[0]).toContain('exited with code 1');
});

it('an app may crash until its database is ready, or for as long as the timeout allows', () => {
  expect(deploy(['app:1', 'db:1'], 45).isGood).toBe(true);
  expect(deploy(['app:1'], 45, { timeoutMs: 120_000 }).isGood).toBe(true);
});

it('the timeout does not cut off the watch of a task that has recovered', () => {
  expect(deploy(['app:1'], 2, { timeoutMs: 3_000 }).isGood).toBe(true);
});
