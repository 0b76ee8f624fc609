/** Law: an early pass of a health check lasts only until a check by Docker fails (rule C89). */

import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { killAgent, startAgent } from '../../sim/machine/host.ts';
import { alive } from '../../sim/mesh/mesh.ts';
import { infoOf } from '../unit/mesh/releases.ts';
import { draw } from './projects.ts';
import { begin, deploy, eventsOf, isServed, running, settle, specOf, wait, world } from './ready/operator.ts';
import { CHECKS, type Program, runUntil, STEP_MS } from './ready/programs.ts';

// The front page keeps working.
vi.mock('../../agent/drivers/mesh/probe.ts', () => ({ probeTcp: async () => 'open' }));
vi.mock('../../agent/features/domains/probe.ts', () => ({ probeHttp: async () => ({ status: 200 }) }));

afterEach(() => {
  for (const host of alive(world.mesh)) killAgent(host);
  vi.useRealTimers();
});

describe("Docker's first failed check after an early pass", () => {
  const check = { Test: CHECKS.honest, Interval: 10e9, StartPeriod: 60e9 };
  const web = { program: { opensMs: { 80: 0 }, worksMs: 0 }, addresses: { 'port 8080': 80 }, check };
  const breaking = (broken: Program['broken']) => ({ ...web.program, broken });
  const isHealthy = () => infoOf(world.mesh, 'web')?.running === 1;
  const faults = fc.record({
    replicas: fc.constantFrom(1, 2, 3),
    fromMs: fc.constantFrom(1_000, 2_000, 4_500),
    restartsAgents: fc.boolean(),
  });

  it.each([1, 2, 3, 4, 5, 6])('fails the update, and the old release serves, with seed %i', async (seed) => {
    const { replicas, fromMs, restartsAgents } = await draw(faults, seed);
    begin(2, seed);
    await settle({ ...web, replicas });
    const old = running();
    await deploy(specOf({ ...web, replicas, program: breaking({ fromMs }) }));
    await wait(3_000);
    for (const host of restartsAgents ? world.mesh.hosts : []) {
      killAgent(host);
      startAgent(host);
    }
    await wait(10_000);
    const hasFailed = await runUntil(world, 120_000, () => {
      if (world.mesh.world.now % 1_000 >= STEP_MS) return false;
      expect(isServed('port 8080')).toBe(true);
      return infoOf(world.mesh, 'web')?.wentBack === true;
    });
    expect(hasFailed).toBe(true);
    expect(running()).toEqual(expect.arrayContaining(old));
  });

  it('only delays an update whose program recovers within its start period', async () => {
    begin(1, 1);
    await settle(web);
    const program = breaking({ fromMs: 2_000, untilMs: 40_000 });
    await deploy(specOf({ ...web, program }));
    await wait(70_000);
    expect(running().map((run) => run.program)).toEqual([program]);
    expect(eventsOf('task.failed')).toEqual([]);
  });

  it('takes no service down that has no older release to go back to', async () => {
    begin(1, 1);
    const program = breaking({ fromMs: 29_000, untilMs: 100_000 });
    await deploy(specOf({ ...web, check: { Test: CHECKS.honest }, program }));
    await wait(20_000);
    expect(await runUntil(world, 60_000, () => !isHealthy())).toBe(false);
    await wait(60_000);
    expect([isHealthy(), world.runs.length]).toEqual([true, 1]);
  });

  it('is not one that came before the pass', async () => {
    begin(1, 1);
    const late = { Test: CHECKS.honest, Interval: 30e9 };
    await deploy(specOf({ ...web, check: late, program: { opensMs: { 80: 35_000 }, worksMs: 35_000 } }));
    expect(await runUntil(world, 40_000, isHealthy)).toBe(true);
    expect(await runUntil(world, 40_000, () => !isHealthy())).toBe(false);
  });
});
