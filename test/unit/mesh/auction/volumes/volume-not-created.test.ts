/**
 * A host that was chosen for a new volume but cannot start the task has no data, so the task may go elsewhere
 * (rule D4).
 */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { cutPower } from '../../../../../sim/machine/host.ts';
import { deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const using = (Constraints: string[] = []): ServiceSpec =>
  serviceSpec('db', 1, {
    TaskTemplate: {
      ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
      Placement: { Constraints },
    },
  });
const hostsThatRun = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap(({ name, engine }) => running(engine).map(() => name));

it.each([1, 2, 3])('goes to the only host that can start it, h%i', (able) => {
  const mesh = readyMesh(3);
  for (const [at, { engine }] of mesh.hosts.entries())
    if (at + 1 !== able) engine.world.image = () => ({ missing: true });
  deploy(mesh, hostOf(mesh, 1), using());
  runFor(mesh, 60_000);
  expect(hostsThatRun(mesh)).toEqual([`h${able}`]);
});

it('goes to another host when its constraints change before it has started', () => {
  const mesh = readyMesh(3, { image: () => ({ pullMs: 20_000 }) });
  deploy(mesh, hostOf(mesh, 1), using(['node.hostname==h1']));
  runFor(mesh, 5_000);
  deploy(mesh, hostOf(mesh, 1), using(['node.hostname==h2']));
  atRest(mesh, 60_000);
  expect(hostsThatRun(mesh)).toEqual(['h2']);
});

it('goes to another host when the chosen one is lost before it has started', () => {
  const mesh = readyMesh(3, { image: () => ({ pullMs: 20_000 }) });
  deploy(mesh, hostOf(mesh, 1), using());
  runFor(mesh, 5_000);
  const { host } = listVolumes(stateOf(hostOf(mesh, 1)))[0]!;
  cutPower(mesh.hosts.find(({ name }) => name === host)!);
  runFor(mesh, 60_000);
  expect(hostsThatRun(mesh)).toHaveLength(1);
  expect(hostsThatRun(mesh)).not.toContain(host);
});
