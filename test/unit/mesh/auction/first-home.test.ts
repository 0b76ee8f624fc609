/** Services that share a new volume create it once, on a host that suits them all (rule D4). */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { bind, deploying, spec, usersMesh, volume } from '../users.ts';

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

it.each(['h1', 'h2', 'h3'])('starts both services on %s once it has the label that they wait for', (host) => {
  const { mesh, tell } = usersMesh(3);
  const dependent = { ...sharer('s_a'), Labels: { [DEPENDS_ON_LABEL]: 's_b:service_started' } };
  expect(tell(deploying('s', [dependent, sharer('s_b', 'node.labels.disk==fast')]))).toBe('');
  runFor(mesh, 10_000);
  expect(tell({ command: 'setHostLabels', host, set: { disk: 'fast' }, remove: [] })).toBe('');
  runFor(mesh, 40_000);
  expect(copiesIn(mesh)).toEqual([{ name: host, containers: 2 }]);
});

it.each(['h1', 'h2', 'h3'])('takes a leader along to %s, where its new follower is pinned', (name) => {
  const { mesh, tell } = usersMesh(3);
  const vpn = spec('s_vpn', { Image: 'vpn:1' });
  expect(tell(deploying('s', [vpn]))).toBe('');
  runFor(mesh, 20_000);
  const follower = sharer('s_app', `node.hostname==${name}`);
  follower.TaskTemplate.ContainerSpec.Labels = { 'shoal.joins': 'network=s_vpn' };
  expect(tell(deploying('s', [vpn, follower]))).toBe('');
  runFor(mesh, 120_000);
  expect(copiesIn(mesh)).toEqual([{ name, containers: 2 }]);
});

it('creates one copy for followers of leaders on different hosts', () => {
  const { mesh, tell } = usersMesh(3);
  const Mode = { Replicated: { Replicas: 2 } };
  const vpn = spec('s_vpn', { Image: 'vpn:1' }, { Mode });
  expect(tell(deploying('s', [vpn]))).toBe('');
  runFor(mesh, 20_000);
  const followers = [sharer('s_a', 'node.labels.disk==fast'), sharer('s_b')].map((one) => ({ ...one, Mode }));
  for (const one of followers) one.TaskTemplate.ContainerSpec.Labels = { 'shoal.joins': 'network=s_vpn' };
  expect(tell(deploying('s', [vpn, ...followers]))).toBe('');
  runFor(mesh, 120_000);
  expect(copiesIn(mesh)).toHaveLength(1);
});

it('keeps a new folder with a reader that already runs', () => {
  const { mesh, tell } = usersMesh(3);
  const Mounts = [bind('/srv/certs')];
  const first = spec('s_a', { Mounts });
  first.TaskTemplate.Placement = { Constraints: ['node.labels.disk==fast'] };
  const second = spec('s_b', { Mounts }, { Labels: { [DEPENDS_ON_LABEL]: 's_a:service_started' } });
  const Labels = { 'shoal.reads-folders': '["/srv/certs"]' };
  const reader = spec(
    's_r',
    { Mounts: [bind('/srv/certs', { ReadOnly: true }), volume('files')] },
    { Labels },
  );
  expect(tell(deploying('s', [first, second, reader]))).toBe('');
  runFor(mesh, 10_000);
  expect(tell({ command: 'setHostLabels', host: 'h2', set: { disk: 'fast' }, remove: [] })).toBe('');
  runFor(mesh, 60_000);
  expect(mesh.hosts.map(({ engine }) => running(engine).length)).toEqual([1, 0, 0]);
});
