// The platforms of an image limit the hosts that bid (rule N23). h3 is an arm64 host, the others are amd64
// hosts.

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { running } from '../../../../sim/engine/engine.ts';
import {
  command,
  commandOk,
  createMesh,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { finding, ofKind, told } from '../findings.ts';
import { atRest, hostOf } from '../scenario.ts';

const [AMD, ARM] = ['linux/amd64', 'linux/arm64'];
const GLOBAL = { Mode: { Global: {} } };

function mixedMesh(): Mesh {
  const mesh = createMesh({ hosts: 3 });
  hostOf(mesh, 3).engine.info.arch = 'aarch64';
  atRest(mesh, 10_000);
  return mesh;
}

const deployOf = (Image: string, platforms?: string[], over: Partial<ServiceSpec> = {}): Command => ({
  command: 'deploy',
  stack: null,
  services: [serviceSpec('web', 3, { TaskTemplate: { ContainerSpec: { Image } }, ...over })],
  ...(platforms && { platforms: { images: { [Image]: platforms } } }),
});

function carryOut(mesh: Mesh, what: Command): unknown {
  const { result } = commandOk(mesh, hostOf(mesh, 1), what);
  atRest(mesh, 120_000);
  return result?.ok && result.data;
}

function refusal(mesh: Mesh, what: Command): string {
  const answer = command(mesh, hostOf(mesh, 1), what);
  runFor(mesh, 2_000);
  expect(answer.result?.ok).toBe(false);
  return told(answer.result);
}

const hostsAtWork = (mesh: Mesh): string[] =>
  mesh.hosts.filter(({ engine }) => running(engine).length > 0).map(({ name }) => name);
const containers = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap(({ engine }) => running(engine).map(({ name }) => name));

it('tasks run where their image does, also after a rollback, and `why` says so', () => {
  const mesh = mixedMesh();
  carryOut(mesh, deployOf('web:1', [ARM]));
  expect(hostsAtWork(mesh)).toEqual(['h3']);
  const state = stateOf(hostOf(mesh, 2));
  expect(placementInfo(state, [...state.services.values()][0]!, null)[0]?.refused).toContainEqual({
    host: 'h1',
    filter: 'constraint',
    reason: 'without the CPU architecture of its image (linux/arm64)',
  });
  carryOut(mesh, deployOf('web:2', ['linux/386']));
  expect(hostsAtWork(mesh)).toEqual(['h1', 'h2']);
  carryOut(mesh, { command: 'rollback', service: 'web' });
  expect(hostsAtWork(mesh)).toEqual(['h3']);
});

it("Docker's Placement.Platforms counts", () => {
  const mesh = mixedMesh();
  const Platforms = [
    { OS: 'linux', Architecture: 'arm64' },
    { OS: 'unknown', Architecture: 'unknown' },
  ];
  const TaskTemplate = { ContainerSpec: { Image: 'web:1' }, Placement: { Platforms } };
  carryOut(mesh, deployOf('web:1', undefined, { TaskTemplate }));
  expect(hostsAtWork(mesh)).toEqual(['h3']);
});

it('an image that no host can run is refused, and the former release stays', () => {
  const mesh = mixedMesh();
  carryOut(mesh, deployOf('web:1', [AMD, ARM], GLOBAL));
  const before = containers(mesh);
  const cause = ofKind('processors', 'linux/s390x', 'linux/amd64, linux/arm64');
  expect(refusal(mesh, deployOf('web:2', ['linux/s390x'], GLOBAL))).toMatch(cause);
  const platforms = { images: { 'web:2': ['linux/s390x'] } };
  expect(refusal(mesh, { command: 'update', service: 'web', change: { image: 'web:2' }, platforms })).toMatch(
    cause,
  );
  expect(refusal(mesh, deployOf('web:2', [AMD], GLOBAL))).toMatch(
    ofKind('processors', 'h3 (linux/arm64)', 'stop'),
  );
  expect(containers(mesh)).toEqual(before);
});

it('a global service names the hosts that it leaves out', () => {
  const mesh = mixedMesh();
  expect(carryOut(mesh, deployOf('web:1', [AMD], GLOBAL))).toMatchObject([
    { findings: [finding('unfit-platform', 'web.* on h3, .*linux/amd64')] },
  ]);
  expect(hostsAtWork(mesh)).toEqual(['h1', 'h2']);
});

it('learning the platforms later replaces no container, not even one that its host emulates', () => {
  const mesh = mixedMesh();
  carryOut(mesh, deployOf('web:1', undefined, GLOBAL));
  runFor(mesh, 10_000);
  const before = containers(mesh);
  expect(carryOut(mesh, deployOf('web:1', [AMD], GLOBAL))).toMatchObject([{ result: 'unchanged' }]);
  expect(containers(mesh)).toEqual(before);
  expect(before).toHaveLength(3);
});
