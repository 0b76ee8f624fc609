/** Replicas stay spread on hosts that are no longer new and that run other services (rules C64, C65). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { splitClaimId } from '../../../../protocol/base/slot.ts';
import { die, running } from '../../../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../../../sim/machine/host.ts';
import { reportLastingLoad } from '../../../../sim/mesh/loads.ts';
import { alive, commandOk, deploy, type Mesh, runFor, serviceSpec } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, starts } from '../scenario.ts';

const SEEDS = Number(process.env['SHOAL_TEST_SEEDS'] ?? 5);
const STEPS = ['update', 'rollback', 'restart', 'crash', 'lose a host'] as const;

const hostPlan = fc.record({ others: fc.nat(4), cpuMille: fc.nat(1000), memoryMille: fc.nat(850) });
const plans = fc.record({
  hosts: fc.array(hostPlan, { minLength: 2, maxLength: 4 }),
  replicas: fc.integer({ min: 2, max: 7 }),
  parallelism: fc.constantFrom(1, 1, 2, 3),
  order: fc.constantFrom('start-first', 'start-first', 'stop-first'),
  reservedBytes: fc.constantFrom(0, 2 ** 26),
  steps: fc.shuffledSubarray([...STEPS], { minLength: STEPS.length }),
});
type Plan = typeof plans extends fc.Arbitrary<infer T> ? T : never;

const web = (plan: Plan, version: number, restarts = 0): ServiceSpec =>
  serviceSpec('web', plan.replicas, {
    UpdateConfig: { Parallelism: plan.parallelism, Order: plan.order },
    TaskTemplate: {
      ContainerSpec: { Image: `web:${version}` },
      Resources: { Reservations: { MemoryBytes: plan.reservedBytes } },
      ForceUpdate: restarts,
    },
  });

const replicasOn = ({ engine }: Host) => running(engine).filter(({ name }) => name.startsWith('web.'));

function settledMesh(seed: number, plan: Plan): Mesh {
  const mesh = readyMesh(plan.hosts.length, { seed });
  for (const [at, { others, cpuMille, memoryMille }] of plan.hosts.entries()) {
    const host = hostOf(mesh, at + 1);
    const Placement = { Constraints: [`node.hostname==${host.name}`] };
    const TaskTemplate = { ContainerSpec: { Image: 'web:1' }, Placement };
    deploy(mesh, host, serviceSpec(`other${at}`, others, { TaskTemplate }));
    reportLastingLoad(host, { cpuMille, memoryMille });
  }
  runFor(mesh, 11 * 60_000);
  return mesh;
}

/** Whenever each replica has exactly one container, a step is over, and the service must be even. */
function expectEvenSteps(mesh: Mesh, plan: Plan, what: string): void {
  let isWhole = false;
  for (let ms = 0; ms < 60_000; ms += 250) {
    runFor(mesh, 250);
    const byHost = alive(mesh).map(replicasOn);
    const slots = byHost.flat().map(({ claim }) => splitClaimId(claim).slot);
    isWhole = slots.length === plan.replicas && new Set(slots).size === plan.replicas;
    const counts = byHost.map(({ length }) => length);
    if (isWhole) expect(Math.max(...counts) - Math.min(...counts), `${what}: ${counts}`).toBeLessThan(2);
  }
  expect(isWhole, what).toBe(true);
}

it.each(Array.from({ length: SEEDS }, (_, at) => at + 1))('seed %i keeps a service even', async (seed) => {
  const plan = (await fc.sample(fc.noBias(plans), { seed, numRuns: 1 }))[0]!;
  const mesh = settledMesh(seed, plan);
  const first = hostOf(mesh, 1);
  let version = 0;
  for (const step of ['update', 'update', ...plan.steps]) {
    if (step === 'update') deploy(mesh, first, web(plan, ++version));
    if (step === 'restart') deploy(mesh, first, web(plan, version, 1));
    if (step === 'rollback') commandOk(mesh, first, { command: 'rollback', service: 'web' });
    if (step === 'crash') for (const { name } of replicasOn(first)) die(first.engine, name, 1);
    if (step === 'lose a host' && plan.hosts.length > 2) cutPower(hostOf(mesh, 2));
    expectEvenSteps(mesh, plan, step);
  }
  // The auction alone has kept the spread.
  const events = alive(mesh).flatMap(({ agent }) => agent?.process.events ?? []);
  expect(events.filter(({ text }) => text.includes('to balance'))).toEqual([]);
  if (plan.order === 'stop-first') return;
  // Scaling down ends the last replicas wherever they run, so others may have to move.
  commandOk(mesh, first, { command: 'scale', service: 'web', replicas: 2 });
  const before = starts(mesh);
  runFor(mesh, 30_000);
  expectEvenSteps(mesh, { ...plan, replicas: 2 }, 'scale down');
  expect(starts(mesh) - before).toBeLessThan(2);
  atRest(mesh, 5_000);
});
