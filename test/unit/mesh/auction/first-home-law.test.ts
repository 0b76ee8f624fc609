/**
 * However a stack shares its new volumes, each is created once, and a label that comes after the deploy lets
 * the stack start (rules D4, D6).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { hostOf } from '../scenario.ts';
import { bind, deploying, spec, usersMesh, volume } from '../users.ts';

const SEEDS = Number(process.env['SHOAL_TEST_SEEDS'] ?? 12);
const FOLDER = '/srv/certs';

const servicePlan = fc.record({
  volumes: fc.subarray(['files', 'more']),
  hasOwnVolume: fc.boolean(),
  folder: fc.constantFrom(null, null, 'writes', 'reads'),
  isFollower: fc.constantFrom(false, false, false, true),
  waitsFor: fc.constantFrom('the label', 'the first service', 'the first service', null),
});
const plans = fc.record({
  services: fc.array(servicePlan, { minLength: 2, maxLength: 4 }),
  replicas: fc.constantFrom(1, 1, 2),
  labelled: fc.constantFrom('h1', 'h2', 'h3'),
  isHostDown: fc.boolean(),
});
type Plan = typeof plans extends fc.Arbitrary<infer T> ? T : never;

const replicated = (Replicas: number) => ({ Mode: { Replicated: { Replicas } } });

/** The first service always waits for the label. Only followers have as many replicas as their leader. */
function stackOf({ services, replicas }: Plan): ServiceSpec[] {
  const hasWriter = services.some(({ folder }) => folder === 'writes');
  return services.map(({ volumes, hasOwnVolume, folder, isFollower, waitsFor }, at) => {
    const Mounts = [...volumes, ...(hasOwnVolume ? [`own${at}`] : [])].map((name) => volume(name));
    if (folder) Mounts.push(bind(FOLDER, { ReadOnly: folder === 'reads' }));
    const container = { Mounts, Labels: isFollower ? { 'shoal.joins': 'network=s_vpn' } : {} };
    const service = spec(`s_app${at}`, container, replicated(isFollower ? replicas : 1));
    const needsLabel = at === 0 || waitsFor === 'the label';
    service.TaskTemplate.Placement = { Constraints: needsLabel ? ['node.labels.disk==fast'] : [] };
    service.Labels = {
      ...(!needsLabel && waitsFor && { [DEPENDS_ON_LABEL]: 's_app0:service_started' }),
      ...(folder === 'reads' && hasWriter && { 'shoal.reads-folders': JSON.stringify([FOLDER]) }),
    };
    return service;
  });
}

const containersOf = ({ hosts }: Mesh, prefix: string) =>
  hosts.flatMap(({ name: host, engine }) =>
    running(engine).flatMap(({ name }) => (name.startsWith(prefix) ? [host] : [])),
  );

function expectSingleCopies(mesh: Mesh, { services }: Plan): void {
  const copies = mesh.hosts.flatMap(({ engine }) => [...engine.volumes.keys()]);
  const isShared = (name: string): boolean =>
    services.filter(({ volumes }) => volumes.includes(name)).length > 1;
  for (const name of ['files', 'more'].filter(isShared))
    expect(copies.filter((one) => one === name).length, name).toBeLessThan(2);
  if (!services.some(({ folder }) => folder === 'writes')) return;
  const users = services.flatMap(({ folder }, at) => (folder ? containersOf(mesh, `s_app${at}.`) : []));
  expect(new Set(users).size, FOLDER).toBeLessThan(2);
}

it.each(Array.from({ length: SEEDS }, (_, at) => at + 1))('seed %i starts on single copies', async (seed) => {
  const plan = (await fc.sample(fc.noBias(plans), { seed, numRuns: 1 }))[0]!;
  const { mesh, tell } = usersMesh(4, { seed });
  if (plan.isHostDown) cutPower(hostOf(mesh, 4));
  const leader = spec('s_vpn', {}, replicated(plan.replicas));
  expect(tell(deploying('s', [leader]))).toBe('');
  runFor(mesh, 20_000);
  const stack = stackOf(plan);
  expect(tell(deploying('s', [leader, ...stack]))).toBe('');
  runFor(mesh, 10_000);
  const hasBegun = containersOf(mesh, 's_app').length > 0;
  expect(tell({ command: 'setHostLabels', host: plan.labelled, set: { disk: 'fast' }, remove: [] })).toBe('');
  runFor(mesh, 60_000);
  expectSingleCopies(mesh, plan);
  // Data stays where a task has created it, and followers have their homes with their running leaders.
  if (hasBegun || plan.services.some(({ isFollower }) => isFollower)) return;
  expect(containersOf(mesh, 's_app'), JSON.stringify(plan)).toHaveLength(stack.length);
});
