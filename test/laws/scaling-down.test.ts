/**
 * Scaling down never takes a service below both what served before and what is wanted, and it ends once the
 * damage does (rule C85). The oracle reads the engines' containers, and the zones that hosts have sent to
 * DNS.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { NETWORK_MODE_LABEL } from '../../protocol/base/formats/labels.ts';
import { slotIndex, splitClaimId } from '../../protocol/base/slot.ts';
import { assessProgress, unchangedService } from '../../protocol/base/wait/standing.ts';
import { currentVips } from '../../protocol/network/dns/vips.ts';
import { serviceDetail } from '../../protocol/views/queries/services.ts';
import { runningOn, serving } from '../../sim/checks/truth.ts';
import { die } from '../../sim/engine/engine.ts';
import { boot, cutPower } from '../../sim/machine/host.ts';
import { alive, commandOk, type Mesh, runFor, runUntilTrue, stateOf } from '../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

const numberOf = ({ claim }: { claim: string }) => Number(slotIndex(splitClaimId(claim).slot));
const served = (mesh: Mesh) => alive(mesh).flatMap(serving).map(numberOf).sort();
const started = (mesh: Mesh) => alive(mesh).flatMap(runningOn).map(numberOf).sort();
const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);
const operator = (mesh: Mesh) => alive(mesh)[0]!;
const scale = (mesh: Mesh, replicas: number) =>
  commandOk(mesh, operator(mesh), { command: 'scale', service: 'web', replicas });

const SHAPES = {
  plain: () => {},
  apart: (spec) => {
    spec.TaskTemplate.Placement = { MaxReplicas: 1 };
  },
  data: (spec) => {
    spec.TaskTemplate.ContainerSpec.Mounts = [
      { Type: 'volume', Source: 'data{{.Task.Slot}}', Target: '/data' },
    ];
  },
  port: (spec) => {
    spec.EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] };
  },
  room: (spec, mesh) => {
    const MemoryBytes = Math.floor(operator(mesh).engine.info.memoryBytes * 0.6);
    spec.TaskTemplate.Resources = { Reservations: { MemoryBytes } };
  },
  network: (spec) => {
    spec.TaskTemplate.Placement = { MaxReplicas: 1 };
    spec.TaskTemplate.ContainerSpec.Labels = { [NETWORK_MODE_LABEL]: 'host' };
  },
} satisfies Record<string, (spec: ServiceSpec, mesh: Mesh) => void>;

/** Starts one replica on each host, and then damages one. A replica takes 40 s to get healthy. */
function damaged(shape: keyof typeof SHAPES, replicas: number, damage: string, victim = 1, seed = 1) {
  const mesh = releaseMesh(replicas, { seed, range: parseAddressRange('10.200.0.0/16')! });
  const spec = service('web:slow-40', replicas);
  SHAPES[shape](spec, mesh);
  release(mesh, operator(mesh), [spec]);
  runFor(mesh, 60_000);
  expect(served(mesh)).toEqual(upTo(replicas));
  const host = mesh.hosts.find((one) => serving(one).map(numberOf).includes(victim))!;
  if (damage === 'loss') cutPower(host);
  else die(host.engine, serving(host)[0]!.name, 1);
  runFor(mesh, 15_000);
  return { mesh, host };
}

/** Counts the serving containers that the service's name leads to, on the host that knows the fewest. */
function reachable(mesh: Mesh): number {
  const containers = alive(mesh).flatMap(serving);
  const counts = alive(mesh).map(({ agent }) => {
    const [zone] = agent!.process.zone.services.values();
    const tasks = zone!.addresses ? currentVips(zone!).flatMap((lead) => lead.tasks) : zone!.tasks;
    return containers.filter((one) => tasks.some(({ slot }) => Number(slot) === numberOf(one))).length;
  });
  return Math.min(...counts);
}

function expectAtLeast(mesh: Mesh, least: number, ms: number): void {
  for (let passed = 0; passed < ms; passed += 200) {
    runFor(mesh, 200);
    expect(reachable(mesh), `after ${passed} ms`).toBeGreaterThanOrEqual(least);
  }
}

const story = fc.record({
  wanted: fc.integer({ min: 1, max: 3 }),
  surplus: fc.integer({ min: 1, max: 2 }),
  victim: fc.nat(),
});
const cases = (['plain', 'apart', 'data'] as const).flatMap((shape, at) =>
  SEEDS.map((seed) => ({ shape, damage: seed % 2 ? 'loss' : 'crash', seed: seed * 3 + at })),
);

it.each(cases)(
  '$shape replicas serve on after a $damage, with seed $seed',
  async ({ shape, damage, seed }) => {
    const { wanted, surplus, victim } = await draw(story, seed);
    const { mesh, host } = damaged(shape, wanted + surplus, damage, 1 + (victim % wanted), seed);
    scale(mesh, wanted);
    expectAtLeast(mesh, wanted, 15_000);
    expect(served(mesh)).toHaveLength(wanted);
    expectAtLeast(mesh, wanted, 75_000);
    if (shape === 'data' && damage === 'loss') {
      boot(host);
      runFor(mesh, 70_000);
    }
    expect(started(mesh)).toEqual(upTo(wanted));
    expect(served(mesh)).toEqual(upTo(wanted));
  },
);

it.each(['port', 'room', 'network'] as const)('a surplus replica gives up the %s that is needed', (shape) => {
  const { mesh } = damaged(shape, 2, 'loss');
  scale(mesh, 1);
  runFor(mesh, 30_000);
  expect(started(mesh)).toEqual([1]);
});

it.each(['port', 'room'] as const)('one surplus replica stays if another frees the %s', (shape) => {
  const { mesh } = damaged(shape, 3, 'loss');
  scale(mesh, 1);
  expectAtLeast(mesh, 1, 90_000);
  expect(started(mesh)).toEqual([1]);
});

it.each<[string, (mesh: Mesh) => unknown]>([
  ['scale=0', (mesh) => scale(mesh, 0)],
  [
    '--allow-downtime',
    (mesh) =>
      commandOk(mesh, operator(mesh), { command: 'scale', service: 'web', replicas: 1, allowDowntime: true }),
  ],
  ['stop', (mesh) => commandOk(mesh, operator(mesh), { command: 'stop', names: ['web'] })],
  ['rm', (mesh) => commandOk(mesh, operator(mesh), { command: 'removeServices', services: ['web'] })],
])('ps and scale say why a replica stays, and %s does not wait', (_, end) => {
  const { mesh } = damaged('data', 2, 'loss');
  scale(mesh, 1);
  runFor(mesh, 10_000);
  const state = stateOf(operator(mesh));
  const detail = serviceDetail(state, [...state.services.values()][0]!);
  const text = 'keeps serving until the remaining replicas are ready';
  expect(detail.tasks.at(-1)).toMatchObject({ name: 'web.2', state: 'running', message: text });
  expect(assessProgress(unchangedService(detail), detail, detail.tasks).progress).toBe(
    `web.2 ${text}, unless you pass --allow-downtime`,
  );
  end(mesh);
  runFor(mesh, 10_000);
  expect(started(mesh)).toEqual([]);
});

it('max_replicas_per_node holds again if the service is scaled back up meanwhile', () => {
  const { mesh } = damaged('apart', 2, 'loss');
  scale(mesh, 1);
  runUntilTrue(mesh, 30_000, () => started(mesh).length === 2);
  expect(started(mesh)).toEqual([1, 2]);
  scale(mesh, 2);
  expectAtLeast(mesh, 1, 60_000);
  expect(started(mesh)).toHaveLength(1);
});
