/**
 * A service is stored with a constraint for each of its needs, and runs only on hosts that meet them
 * (rule D10).
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { publishHost } from '../../../protocol/membership/verdict/self.ts';
import { withFeatureNeeds, withoutFeatureNeeds } from '../../../protocol/model/services/needs.ts';
import { SERVICE_GROUPS } from '../../../protocol/model/services/read.ts';
import { historyOf } from '../../../protocol/model/services/version-list.ts';
import { latestEntry } from '../../../protocol/rows/records/table.ts';
import { serviceDetail } from '../../../protocol/views/queries/services.ts';
import { placementInfo } from '../../../protocol/views/queries/why.ts';
import { commandOk, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, runningOn } from '../mesh/scenario.ts';

const limited = (Pids: number, Placement?: ServiceSpec['TaskTemplate']['Placement']): ServiceSpec =>
  serviceSpec('web', 3, {
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1' },
      Resources: { Limits: { Pids } },
      ...(Placement && { Placement }),
    },
  });

const webOn = (mesh: Mesh, host: number) => [...stateOf(hostOf(mesh, host)).services.values()][0]!;
const storedConstraints = (mesh: Mesh): unknown => {
  const { table } = stateOf(hostOf(mesh, 1));
  const task = latestEntry(table, 'service', webOn(mesh, 1).id, SERVICE_GROUPS.task)?.body.value;
  return Object(task).Placement?.Constraints;
};

it('a service with a new option runs only on hosts that know it: a stored constraint keeps older ones away', () => {
  const mesh = readyMesh(3);
  for (const state of [1, 3].map((index) => stateOf(hostOf(mesh, index)))) {
    state.facts.meets = state.facts.meets?.filter((need) => need !== 'pids');
    publishHost(state);
  }
  runFor(mesh, 2_000);
  deploy(mesh, hostOf(mesh, 2), limited(100));
  atRest(mesh, 20_000);
  expect(mesh.hosts.map((host) => runningOn(host).length)).toEqual([0, 3, 0]);
  expect(storedConstraints(mesh)).toEqual(['node.labels.shoal.needs==pids']);
  const state = stateOf(hostOf(mesh, 2));
  const [why] = placementInfo(state, webOn(mesh, 2), null);
  expect(why?.refused.map(({ reason }) => reason)).toContain('without a version of shoal with pids');
});

it.each([
  ['volumes', { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] }],
  ['volumes', { Mounts: [{ Type: 'bind', Source: '/srv/data', Target: '/data' }] }],
  ['configs', { Configs: [{ File: { Name: 'key' }, ConfigName: 'key' }] }],
  ['secrets', { Secrets: [{ File: { Name: 'key' }, SecretName: 'key' }] }],
])('the constraint also keeps older hosts from a service with %s: %j', (need, container) => {
  const mesh = readyMesh(1);
  for (const kind of ['config', 'secret'] as const) {
    const file = { kind, name: 'key', bytes: Uint8Array.of(1), isFolder: false };
    commandOk(mesh, hostOf(mesh, 1), { command: 'setFile', file, stack: null });
  }
  const ContainerSpec = { Image: 'web:1', ...container };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { TaskTemplate: { ContainerSpec } }));
  expect(storedConstraints(mesh)).toEqual([`node.labels.shoal.needs==${need}`]);
});

it.each([undefined, {}, { Constraints: ['node.hostname!=h9'] }])(
  'the constraint that keeps older hosts away is hidden from clients, and deploying again changes nothing: placement %j',
  (placement) => {
    const mesh = readyMesh(2);
    const first = hostOf(mesh, 1);
    const again = () => deploy(mesh, first, limited(100, placement)).result;
    deploy(mesh, first, limited(0, placement));
    atRest(mesh, 10_000);
    expect(again()).toMatchObject({ data: [{ result: 'updated', changes: ['resources'] }] });
    atRest(mesh, 30_000);
    const before = idsOf(mesh);
    expect(again()).toMatchObject({ data: [{ result: 'unchanged' }] });
    commandOk(mesh, first, { command: 'scale', service: 'web', replicas: 2 });
    commandOk(mesh, first, { command: 'scale', service: 'web', replicas: 3 });
    atRest(mesh, 30_000);
    expect(idsOf(mesh).filter((id) => before.includes(id)).length).toBeGreaterThanOrEqual(2);

    const state = stateOf(first);
    const service = webOn(mesh, 1);
    const shown = JSON.stringify([serviceDetail(state, service), historyOf(state, service.id)]);
    expect(shown).not.toContain('shoal.needs');
    expect(service.spec.TaskTemplate.Placement?.Constraints).toEqual(placement?.Constraints);
  },
);

it('the constraint that keeps older hosts away comes and goes with the option, also by a rollback', () => {
  const mesh = readyMesh(2);
  const first = hostOf(mesh, 1);
  deploy(mesh, first, limited(100));
  deploy(mesh, first, limited(0));
  expect(storedConstraints(mesh)).toBeUndefined();
  commandOk(mesh, first, { command: 'rollback', service: 'web' });
  expect(storedConstraints(mesh)).toEqual(['node.labels.shoal.needs==pids']);
  commandOk(mesh, first, { command: 'rollback', service: 'web' });
  expect(storedConstraints(mesh)).toBeUndefined();
});

it('leaves alone what only a later version knows, so that no older host takes the service', () => {
  const ContainerSpec = { Image: 'web:1', ReadOnly: true };
  const Constraints = ['node.labels.shoal.needs==later', 'node.labels.shoal.needs==read_only'];
  const shown = withoutFeatureNeeds({ ContainerSpec, Placement: { Constraints } });
  expect(shown.Placement).toEqual({ Constraints: ['node.labels.shoal.needs==later'] });
  expect(withFeatureNeeds(shown).Placement).toEqual({ Constraints });
});
