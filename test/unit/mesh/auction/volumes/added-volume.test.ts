/** An update adds a volume whose data is on another host than the old task. */

import { expect, it } from 'vitest';
import { DEFAULT_TUNABLES } from '../../../../../protocol/base/config.ts';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { deploy, deployConfirmed, type Mesh, runFor, serviceSpec } from '../../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../../scenario.ts';

const Mounts = [{ Type: 'volume', Source: 'files', Target: '/data' }];
const on = (constraint: string) => ({ Constraints: [`node.hostname${constraint}`] });

const web = (TaskTemplate: ServiceSpec['TaskTemplate']): ServiceSpec =>
  serviceSpec('web', 1, { TaskTemplate, EndpointSpec: { Ports: [{ PublishedPort: 80, TargetPort: 80 }] } });

const containersOf = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap(({ name, engine }) => running(engine).map((container) => `${name} ${container.name}`));

/** The volume is on h1, and a version without it runs elsewhere. */
function meshWithDataLeftBehind(): Mesh {
  const mesh = readyMesh(4, {
    tunables: { firstTaskMs: DEFAULT_TUNABLES.firstTaskMs },
    image: (name) => (name === 'web:bad' ? { exitMs: 2_000, exitCode: 3 } : {}),
  });
  deploy(mesh, hostOf(mesh, 1), web({ ContainerSpec: { Image: 'web:1', Mounts }, Placement: on('==h1') }));
  runFor(mesh, 20_000);
  deployConfirmed(mesh, hostOf(mesh, 1), web({ ContainerSpec: { Image: 'web:2' }, Placement: on('!=h1') }));
  runFor(mesh, 40_000);
  expect(containersOf(mesh)).toEqual([expect.stringMatching(/^h[2-4] /)]);
  return mesh;
}

const Resources = { Reservations: { MemoryBytes: 2 ** 50 } };

it.each([
  ['fits on no host', { ContainerSpec: { Image: 'web:3', Mounts }, Resources }],
  ['crashes', { ContainerSpec: { Image: 'web:bad', Mounts } }],
])('the old task stays, and gets no twin, if the new version %s', (_, task) => {
  const mesh = meshWithDataLeftBehind();
  const before = containersOf(mesh);
  deploy(mesh, hostOf(mesh, 1), web(task));
  runFor(mesh, 90_000);
  expect(containersOf(mesh).filter((container) => !container.startsWith('h1 '))).toEqual(before);
});

it('a new version that works takes the task to the data', () => {
  const mesh = meshWithDataLeftBehind();
  deploy(mesh, hostOf(mesh, 1), web({ ContainerSpec: { Image: 'web:3', Mounts } }));
  runFor(mesh, 40_000);
  expect(containersOf(mesh)).toEqual([expect.stringMatching(/^h1 /)]);
});
