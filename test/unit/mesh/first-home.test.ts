/** Services that share a new volume create it once, on a host that suits them all (rule D4). */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { running } from '../../../sim/engine/engine.ts';
import { type Mesh, runFor } from '../../../sim/mesh/mesh.ts';
import { deploying, spec, usersMesh, volume } from './users.ts';

function sharer(name: string, ...Constraints: string[]): ServiceSpec {
  const service = spec(name, { Image: `${name}:1`, Mounts: [volume('files')] });
  service.TaskTemplate.Placement = { Constraints };
  return service;
}

/** Lists the hosts that have the volume, each with its number of containers. */
const copiesIn = ({ hosts }: Mesh) =>
  hosts
    .filter(({ engine }) => engine.volumes.has('files'))
    .map(({ name, engine }) => ({ name, containers: running(engine).length }));

it.each(['h1', 'h2', 'h3'])('starts both services on %s, to which only the second is pinned', (name) => {
  const { mesh, tell } = usersMesh(3);
  expect(tell(deploying('s', [sharer('s_a'), sharer('s_b', `node.hostname==${name}`)]))).toBe('');
  runFor(mesh, 40_000);
  expect(copiesIn(mesh)).toEqual([{ name, containers: 2 }]);
});

it.each(['h1', 'h2', 'h3'])('creates no second copy if %s suits the second service only later', (host) => {
  const { mesh, tell } = usersMesh(3);
  expect(tell(deploying('s', [sharer('s_a'), sharer('s_b', 'node.labels.disk==fast')]))).toBe('');
  expect(tell({ command: 'setHostLabels', host, set: { disk: 'fast' }, remove: [] })).toBe('');
  runFor(mesh, 40_000);
  expect(copiesIn(mesh)).toHaveLength(1);
});
