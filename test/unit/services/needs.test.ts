/**
 * A service is stored with a constraint for each of its needs. The further needs that 0.8 has stored change
 * nothing (rule D10).
 */

import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { ServiceSpec, TaskTemplate } from '../../../protocol/base/contract/spec.ts';
import { publishHost } from '../../../protocol/membership/verdict/self.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { SERVICE_GROUPS } from '../../../protocol/model/services/join.ts';
import { isHistoryGroup } from '../../../protocol/model/services/releases/older.ts';
import { isReleaseGroup } from '../../../protocol/model/services/releases/record.ts';
import { writeGroup } from '../../../protocol/model/services/write.ts';
import { entriesOf, latestEntry } from '../../../protocol/rows/records/table.ts';
import { withEarlierStamp } from '../../../protocol/rows/records/write.ts';
import { serviceDetail } from '../../../protocol/views/queries/services.ts';
import { serviceHistory } from '../../../protocol/views/queries/versions.ts';
import { placementInfo } from '../../../protocol/views/queries/why.ts';
import { mergeDockerClientSpec, parseDockerClientSpec } from '../../../protocol/views/swarm/given-spec.ts';
import { swarmSpec } from '../../../protocol/views/swarm/shown-spec.ts';
import { commandOk, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, runningOn } from '../mesh/scenario.ts';
import { storeVersionAs08 } from '../mesh/stored-rows.ts';
import NEEDS_OF_OPTIONS from './needs-of-0.8.json' with { type: 'json' };
import { MADE, specWith } from './option-values.ts';

const RANGE = parseAddressRange('10.208.0.0/21')!;
const SOCKET = '/var/run/docker.sock';
const PORT = { TargetPort: 80, PublishedPort: 8080, Protocol: 'tcp', PublishMode: 'ingress' } as const;

const need = (name: string): string => `node.labels.shoal.needs==${name}`;
const firstState = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const web = (mesh: Mesh) => [...firstState(mesh).services.values()][0]!;
const taskRow = (mesh: Mesh) =>
  latestEntry(firstState(mesh).table, 'service', web(mesh).id, SERVICE_GROUPS.task)!;
const storedConstraints = (mesh: Mesh): unknown => Object(taskRow(mesh).body.value).Placement?.Constraints;
const deployed = (mesh: Mesh, spec: ServiceSpec) => deploy(mesh, hostOf(mesh, 1), spec).result;

const limited = (Image: string, Placement?: TaskTemplate['Placement']): ServiceSpec =>
  serviceSpec('web', 2, {
    TaskTemplate: {
      ContainerSpec: { Image },
      Resources: { Limits: { Pids: 100 } },
      ...(Placement && { Placement }),
    },
  });

/** Gives each stored task template of `web` these constraints, under the stamp that its row has. */
function storeAs08(mesh: Mesh, Constraints: string[]): void {
  const [state, { id }] = [firstState(mesh), web(mesh)];
  const asStored = (task: TaskTemplate) => ({ ...task, Placement: { ...task.Placement, Constraints } });
  for (const { row, body } of entriesOf(state.table, 'service', id)) {
    const write = (value: unknown) =>
      withEarlierStamp(state, row.hlc, () => writeGroup(state, id, row.group, value));
    const value = Object(body.value);
    if (row.group === SERVICE_GROUPS.task) write(asStored(value));
    if (isReleaseGroup(row.group)) write(null);
    else if (isHistoryGroup(row.group) && value.task) write({ ...value, task: asStored(value.task) });
  }
  runFor(mesh, 1_000);
  expect(storedConstraints(mesh)).toEqual(Constraints);
}

/** A new row of the task template would replace all containers. */
function expectKept(mesh: Mesh, file: ServiceSpec): void {
  const [host, state, row] = [hostOf(mesh, 1), firstState(mesh), taskRow(mesh)];
  const unchanged = { data: [{ result: 'unchanged' }] };
  expect(deployed(mesh, file)).toMatchObject(unchanged);
  const restored = commandOk(mesh, host, {
    command: 'deploy',
    stack: null,
    services: [web(mesh).spec],
    exact: true,
  });
  expect(restored.result).toMatchObject(unchanged);
  const echo = parseDockerClientSpec(state, JSON.parse(JSON.stringify(swarmSpec(state, web(mesh).spec))));
  if (isFailure(echo)) throw new Error(echo.message);
  deployed(mesh, mergeDockerClientSpec(state, web(mesh).spec, echo, 51));
  commandOk(mesh, host, { command: 'update', service: 'web', change: { envRemove: ['UNUSED'] } });
  if (web(mesh).spec.Mode?.Replicated)
    commandOk(mesh, host, { command: 'scale', service: 'web', replicas: 1 });
  expect(taskRow(mesh)).toBe(row);
  expect(JSON.stringify([serviceDetail(state, web(mesh)), serviceHistory(state, web(mesh))])).not.toContain(
    'shoal.needs',
  );
}

describe('a service as 0.8 has stored it', () => {
  // These two options are valid only together with other settings, see below.
  const options = Object.entries(NEEDS_OF_OPTIONS).filter(
    ([, name]) => !['clones', 'read_only_socket'].includes(name),
  );
  it.each(options)('keeps its containers with the option %s', (key, name) => {
    const mesh = readyMesh(1, { range: RANGE });
    for (const [kind, name] of [
      ['config', 'a.conf'],
      ['secret', 'key'],
    ] as const) {
      const file = { kind, name, bytes: Uint8Array.of(1), isFolder: false };
      commandOk(mesh, hostOf(mesh, 1), { command: 'setFile', file, stack: null });
    }
    const file = { ...specWith({ [key]: MADE[key]![0] }), Mode: { Replicated: { Replicas: 1 } } };
    deployed(mesh, file);
    expect(storedConstraints(mesh)).toBeUndefined();
    storeAs08(mesh, [need(name)]);
    expect(web(mesh).constraints).toEqual([]);
    // A host of 0.8 gives the task only to hosts that list its need.
    expect(firstState(mesh).facts.meets).toContain(name);
    expectKept(mesh, file);
  });

  const plain = serviceSpec('web', 1);
  const withContainer = (more: object) =>
    serviceSpec('web', 1, { TaskTemplate: { ContainerSpec: { Image: 'web:1', ...more } } });
  it.each<[string[], ServiceSpec]>([
    [[need('jobs')], { ...plain, Mode: { ReplicatedJob: {} } }],
    [[need('templates')], withContainer({ Env: ['SLOT={{.Task.Slot}}'] })],
    [
      [need('volumes'), need('anonymous_volumes')],
      withContainer({ Mounts: [{ Type: 'volume', Target: '/a' }] }),
    ],
    [
      [need('mesh_socket'), need('volumes'), need('read_only_socket')],
      withContainer({
        Labels: { 'shoal.socket': 'read-only' },
        Mounts: [{ Type: 'bind', Source: SOCKET, Target: SOCKET }],
      }),
    ],
    [[need('pids')], limited('web:1', {})],
    [[need('pids')], limited('web:1', { Constraints: [] })],
    [[need('pids'), need('ports_on_every_host')], { ...limited('web:1'), EndpointSpec: { Ports: [PORT] } }],
    [
      ['node.id != x', need('node.role == manager'), need('pids'), need('placement')],
      limited('web:1', { Constraints: ['node.id != x', 'node.role == manager'], MaxReplicas: 2 }),
    ],
  ])('keeps its containers with %j', (constraints, file) => {
    const mesh = readyMesh(1, { range: RANGE });
    deployed(mesh, file);
    storeAs08(mesh, constraints);
    expect(web(mesh).spec.TaskTemplate.Placement?.Constraints ?? []).toEqual(
      file.TaskTemplate.Placement?.Constraints ?? [],
    );
    expectKept(mesh, file);
  });

  it('still obeys a constraint behind the prefix of needs', () => {
    const mesh = readyMesh(2, { labels: (index) => ({ role: index === 1 ? 'manager' : 'worker' }) });
    deployed(mesh, {
      ...limited('web:1', { Constraints: ['node.role == manager'] }),
      Mode: { Replicated: { Replicas: 0 } },
    });
    storeAs08(mesh, [need('node.role == manager'), need('pids')]);
    commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'web', replicas: 4 });
    atRest(mesh, 20_000);
    expect(mesh.hosts.map((host) => runningOn(host).length).sort()).toEqual([0, 4]);
  });

  it.each([
    ['a rollback', (mesh: Mesh) => commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'web' })],
    ['its former file', (mesh: Mesh) => deployed(mesh, limited('web:1'))],
  ])('keeps the containers that a failed update has not reached, after %s', (_, goBack) => {
    const mesh = readyMesh(2, {
      image: (name) => (name.includes('broken') ? { exitMs: 100, exitCode: 1 } : {}),
    });
    deployed(mesh, limited('web:1'));
    storeAs08(mesh, [need('pids')]);
    atRest(mesh, 20_000);
    const before = idsOf(mesh);
    deployed(mesh, {
      ...limited('broken:1'),
      UpdateConfig: { Order: 'start-first', FailureAction: 'pause' },
    });
    runFor(mesh, 30_000);
    goBack(mesh);
    atRest(mesh, 60_000);
    expect(idsOf(mesh)).toEqual(before);
    expect(storedConstraints(mesh)).toBeUndefined();
  });

  it('returns to a former version of 0.8, and stores it without needs', () => {
    const mesh = readyMesh(1);
    for (const image of ['web:1', 'web:2']) {
      storeVersionAs08(hostOf(mesh, 1), limited(image));
      runFor(mesh, 20_000);
    }
    storeAs08(mesh, [need('pids')]);
    atRest(mesh, 60_000);
    commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'web' });
    expect(web(mesh).spec.TaskTemplate.ContainerSpec.Image).toMatch(/^web:1/);
    expect(storedConstraints(mesh)).toBeUndefined();
    expectKept(mesh, limited('web:1'));
  });
});

it('stores constraints as they are written, and the need of a port while the service has one', () => {
  const mesh = readyMesh(1, { range: RANGE });
  const file = limited('web:1', { Constraints: ['node.role == manager'], MaxReplicas: 2 });
  deployed(mesh, { ...file, EndpointSpec: { Ports: [PORT] } });
  expect(storedConstraints(mesh)).toEqual(['node.role == manager', need('ports_on_every_host')]);
  expect(web(mesh).spec.TaskTemplate.Placement).toEqual(file.TaskTemplate.Placement);
  atRest(mesh, 20_000);
  deployed(mesh, file);
  expect(storedConstraints(mesh)).toEqual(['node.role == manager']);
});

it('stores a clone with its need, and keeps the containers of one that 0.8 has stored', () => {
  const mesh = readyMesh(1, { range: RANGE });
  const ContainerSpec = { Image: 'web:1', TTY: true, Labels: { 'shoal.clone': 'shop' } };
  const services = [{ Name: 'copy_web', TaskTemplate: { ContainerSpec } }];
  const deployClone = () =>
    commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 'copy', services }).result;
  deployClone();
  expect(storedConstraints(mesh)).toEqual([need('clones')]);
  storeAs08(mesh, [need('clones'), need('tty')]);
  expect(web(mesh).constraints).toEqual([need('clones')]);
  expect(deployClone()).toMatchObject({ data: [{ result: 'unchanged' }] });
});

it('a service runs only on hosts that list its need', () => {
  const mesh = readyMesh(2, { range: RANGE });
  const state = firstState(mesh);
  state.facts.meets = state.facts.meets?.filter((name) => name !== 'ports_on_every_host');
  publishHost(state);
  runFor(mesh, 2_000);
  deployed(mesh, { ...limited('web:1'), EndpointSpec: { Ports: [PORT] } });
  runFor(mesh, 20_000);
  expect(mesh.hosts.map((host) => runningOn(host).length)).toEqual([0, 2]);
  const reasons = placementInfo(state, web(mesh), null).flatMap(({ refused }) => refused);
  expect(reasons.map(({ reason }) => reason)).toContain(
    'without the overlay network, for ports on every host',
  );
});
