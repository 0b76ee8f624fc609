/**
 * Docker's clients read an object, change it, and send all of it back with the version that they have read.
 */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../protocol/base/input.ts';
import type { State } from '../../../protocol/base/state.ts';
import { whyNotAdmitted } from '../../../protocol/control/invites/judge.ts';
import { labelsOf } from '../../../protocol/membership/verdict/view.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { newestFileVersion } from '../../../protocol/model/objects/files/versions.ts';
import { hostAttributes } from '../../../protocol/model/services/constraints/describe.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { isOwnEditOverwritten } from '../../../protocol/rows/records/overwritten.ts';
import {
  decodeChain,
  type HostRole,
  type MeshCertificate,
} from '../../../protocol/rows/trust/certificate.ts';
import {
  clusterSpecToLabels,
  noOpSwarmSettings,
  type SwarmClusterSpec,
  swarmCluster,
} from '../../../protocol/views/swarm/cluster.ts';
import { swarmFiles } from '../../../protocol/views/swarm/files.ts';
import { mergeDockerClientSpec, parseDockerClientSpec } from '../../../protocol/views/swarm/given-spec.ts';
import { fromGoJson } from '../../../protocol/views/swarm/go-json.ts';
import { isFileOverwritten, isNetworkOverwritten } from '../../../protocol/views/swarm/lost-edits.ts';
import { swarmNetworks } from '../../../protocol/views/swarm/networks.ts';
import { type NodeSpec, swarmNodes } from '../../../protocol/views/swarm/nodes.ts';
import { inviteSerial, lastInviteRotation } from '../../../protocol/views/swarm/rotation.ts';
import { swarmService } from '../../../protocol/views/swarm/services.ts';
import { withDefaults } from '../../../protocol/views/swarm/shown-spec.ts';
import { findFormerTask, swarmTasks } from '../../../protocol/views/swarm/tasks.ts';
import type { Host } from '../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  heal,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, runningOn } from '../mesh/scenario.ts';

const STALE = /update out of sequence/;
const serviceOn = (host: Host) => [...stateOf(host).services.values()][0]!;

function twoHosts(options: Parameters<typeof readyMesh>[1] = {}) {
  const mesh = readyMesh(2, options);
  return { mesh, one: hostOf(mesh, 1), two: hostOf(mesh, 2) };
}

function serviceEdit(host: Host, change: (spec: ServiceSpec) => unknown, api = 50): Command {
  const [state, held] = [stateOf(host), serviceOn(host)];
  const body = JSON.parse(JSON.stringify(withDefaults(state, swarmService(state, held).Spec)));
  change(body);
  const given = parseDockerClientSpec(state, Object(fromGoJson(body)));
  if (isFailure(given)) throw new Error(given.message);
  const edit = { id: held.id, version: held.version, isRollback: false };
  return {
    command: 'deploy',
    stack: null,
    services: [mergeDockerClientSpec(state, held.spec, given, api)],
    edit,
  };
}

const withEnv = (entry: string) => (spec: ServiceSpec) =>
  Object.assign(spec.TaskTemplate.ContainerSpec, { Env: [entry] });

function nodeEdit(asked: Host, { id }: Host, change: Partial<NodeSpec>): Command & { version: number } {
  const { Spec, Version } = swarmNodes(stateOf(asked)).find(({ ID }) => ID === id)!;
  return { command: 'editHost', host: id, spec: { ...Spec, ...change }, version: Version.Index };
}

it('an old client that scales a service of `shoal deploy` replaces no container and drops no setting', () => {
  const { mesh, one } = twoHosts();
  const spec = serviceSpec('shop_web', 2);
  const Secrets = [{ SecretName: 'token', File: { Name: 'token' } }];
  Object.assign(spec.TaskTemplate.ContainerSpec, { Secrets, Privileges: { NoNewPrivileges: true } });
  const files = [{ kind: 'secret', name: 'token', bytes: Uint8Array.of(1), isFolder: false } as const];
  commandOk(mesh, one, { command: 'deploy', stack: 'shop', services: [spec], files });
  atRest(mesh, 20_000);
  const before = idsOf(mesh);
  const scale = (read: ServiceSpec): void => {
    read.Mode = { Replicated: { Replicas: 3 } };
    Object.assign(read.TaskTemplate.ContainerSpec, { DNSConfig: {}, Privileges: { CredentialSpec: null } });
  };
  commandOk(mesh, one, serviceEdit(one, scale, 41));
  atRest(mesh, 20_000);
  expect(idsOf(mesh)).toHaveLength(3);
  expect(idsOf(mesh)).toEqual(expect.arrayContaining(before));
  expect(swarmService(stateOf(one), serviceOn(one))).toMatchObject({
    UpdateStatus: undefined,
    PreviousSpec: { Mode: { Replicated: { Replicas: 2 } } },
  });
});

it('a write from before a partition healed is refused, for services and nodes', () => {
  const { mesh, one, two } = twoHosts();
  deploy(mesh, one, serviceSpec('web', 1));
  split(mesh, [one], [two]);
  commandOk(mesh, one, serviceEdit(one, withEnv('A=1')));
  commandOk(mesh, one, nodeEdit(one, one, { Labels: { early: '1' } }));
  commandOk(mesh, two, nodeEdit(two, one, { Labels: { late: '1' } }));
  const [ofService, ofNode] = [serviceEdit(two, withEnv('B=1')), nodeEdit(two, one, {})];
  heal(mesh);
  atRest(mesh, 60_000);
  for (const stale of [ofService, ofNode]) expect(() => commandOk(mesh, two, stale)).toThrow(STALE);
  expect(nodeEdit(two, one, {})).toMatchObject({ spec: { Labels: { early: '1', late: '1' } } });
  expect(nodeEdit(two, one, {}).version).toBeGreaterThan(ofNode.version);
});

it.each([1, 2, 3, 4, 5])(
  'of two edits at once, the host of the lost one knows that when it answers (seed %i)',
  (seed) => {
    const { mesh, one } = twoHosts({ seed });
    deploy(mesh, one, serviceSpec('web', 1));
    atRest(mesh, 20_000);
    const kept: string[] = [];
    for (const host of mesh.hosts)
      command(mesh, host, serviceEdit(host, withEnv(host.name)), ({ ok }) => {
        if (ok && !isOwnEditOverwritten(stateOf(host), 'service', serviceOn(host).id, ['TaskTemplate']))
          kept.push(host.name);
      });
    atRest(mesh, 20_000);
    expect(kept).toEqual(serviceOn(one).spec.TaskTemplate.ContainerSpec.Env);
  },
);

it('a paused host keeps its tasks and takes no others', () => {
  const { mesh, one, two } = twoHosts();
  deploy(mesh, one, serviceSpec('web', 2), serviceSpec('each', 1, { Mode: { Global: {} } }));
  atRest(mesh, 20_000);
  const before = runningOn(two);
  commandOk(mesh, one, nodeEdit(one, two, { Availability: 'pause' }));
  deploy(mesh, one, serviceSpec('web', 6), serviceSpec('late', 1, { Mode: { Global: {} } }));
  runFor(mesh, 20_000);
  expect(runningOn(two)).toEqual(before);
  expect(idsOf(mesh)).toHaveLength(9);
  commandOk(mesh, one, { command: 'update', service: 'each', change: { force: true } });
  runFor(mesh, 30_000);
  expect(runningOn(two)).toHaveLength(before.length);
  expect(runningOn(two)).not.toEqual(before);
});

it('a secret keeps its id and labels through new content, and a network outlasts the collection of tombstones', () => {
  const { mesh, one, two } = twoHosts({ tunables: { collectEveryMs: 4_000, maxClockSkewMs: 5_000 } });
  const file = { kind: 'secret', name: 'token', bytes: Uint8Array.of(1) } as const;
  commandOk(mesh, one, { command: 'editFile', ...file, labels: { team: 'a' }, version: null });
  commandOk(mesh, one, {
    command: 'createNetwork',
    network: { name: 'front', labels: {}, isInternal: true, isAttachable: false },
  });
  const { ID, CreatedAt, Spec, Version } = swarmFiles(stateOf(one), 'secret')[0]!;
  commandOk(mesh, two, {
    command: 'setFile',
    file: { ...file, bytes: Uint8Array.of(2), isFolder: false },
    stack: null,
  });
  runFor(mesh, 180_000);
  expect(stateOf(one).table.kinds.get('watermark')?.size).toBe(1);
  expect(swarmFiles(stateOf(one), 'secret')).toMatchObject([{ ID, CreatedAt, Spec }]);
  expect(swarmNetworks(stateOf(two))).toMatchObject([{ Name: 'front', Internal: true }]);
  expect(() =>
    commandOk(mesh, one, { command: 'editFile', ...file, labels: {}, version: Version.Index }),
  ).toThrow(STALE);
});

it('a task is found by the id that it had while it waited, and after it was replaced', () => {
  const { mesh, one } = twoHosts();
  const spec = serviceSpec('web', 1);
  spec.TaskTemplate.Placement = { Constraints: ['node.labels.zone==a'] };
  deploy(mesh, one, spec);
  const listed = () => swarmTasks(stateOf(one), serviceOn(one))[0]!.task;
  const found = (id: string) => findFormerTask(stateOf(one), serviceOn(one), id)?.task;
  const waiting = listed();
  commandOk(mesh, one, nodeEdit(one, one, { Labels: { zone: 'a' } }));
  atRest(mesh, 20_000);
  const { ID } = listed();
  expect(found(waiting.ID)).toMatchObject({ ID, Status: { State: 'running' } });
  commandOk(mesh, one, serviceEdit(one, withEnv('A=1')));
  atRest(mesh, 30_000);
  expect(found(ID)).toMatchObject({ ID, Slot: 1, Status: { State: 'shutdown' } });
  expect(found('a'.repeat(25))).toBeUndefined();
});

it("scaling leaves the engine's socket to a service that has it, and new containers get that of the mesh", () => {
  const { mesh, one } = twoHosts();
  const spec = serviceSpec('proxy', 1);
  spec.TaskTemplate.ContainerSpec['Mounts'] = [
    { Type: 'bind', Source: '/run/docker.sock', Target: '/run/docker.sock' },
  ];
  commandOk(mesh, one, { command: 'deploy', stack: null, services: [spec], exact: true });
  const { generation } = serviceOn(one);
  commandOk(
    mesh,
    one,
    serviceEdit(one, (read) => Object.assign(read, { Mode: { Replicated: { Replicas: 2 } } })),
  );
  expect(serviceOn(one).generation).toBe(generation);
  commandOk(mesh, one, serviceEdit(one, withEnv('A=1')));
  expect(serviceOn(one).spec.TaskTemplate.ContainerSpec.Labels).toEqual({ 'shoal.mesh-socket': 'true' });
  expect(swarmService(stateOf(one), serviceOn(one)).Spec.TaskTemplate.ContainerSpec.Labels).toEqual({});
});

it('a new label of a host that joined as a worker changes no roles', () => {
  const mesh = readyMesh(2, { workers: ['h2'] });
  const [one, worker] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  commandOk(mesh, one, nodeEdit(one, worker, { Labels: { disk: 'ssd' } }));
  expect(hostAttributes(stateOf(one), one.id).hasRole('worker')).toBe(true);
});

const fileEdit = (host: Host, change: { labels?: Record<string, string>; bytes?: Uint8Array }) =>
  ({
    command: 'editFile',
    kind: 'secret',
    name: 'token',
    labels: {},
    bytes: null,
    version: swarmFiles(stateOf(host), 'secret')[0]?.Version.Index ?? null,
    ...change,
  }) as const;

it.each([1, 2, 3])(
  'of two edits of a node, secret or network at once, one is known as lost (seed %i)',
  (seed) => {
    const { mesh, one } = twoHosts({ seed });
    const race = <C extends Command>(
      editOf: (host: Host) => C,
      isLost: (state: State, edit: C) => boolean,
    ): string[] => {
      const kept: string[] = [];
      for (const [host, edit] of mesh.hosts.map((host) => [host, editOf(host)] as const))
        command(mesh, host, edit, ({ ok }) => {
          if (ok && !isLost(stateOf(host), edit)) kept.push(host.name);
        });
      runFor(mesh, 2_000);
      return kept;
    };
    const ofNode = race(
      (host) => nodeEdit(host, one, { Labels: { by: host.name } }),
      (state) => isOwnEditOverwritten(state, 'node', one.id, ['label.by']),
    );
    expect(ofNode).toEqual([labelsOf(stateOf(one), one.id)['by']]);
    const content = (): string =>
      new TextDecoder().decode(
        readFileContent(stateOf(one), newestFileVersion(stateOf(one).table, 'secret', 'token')!.id)?.bytes,
      );
    for (const round of ['', ' again']) {
      const kept = race(
        (host) => fileEdit(host, { bytes: new TextEncoder().encode(host.name + round) }),
        isFileOverwritten,
      );
      expect(kept.map((name) => name + round)).toEqual([content()]);
    }
    expect(race((host) => fileEdit(host, { labels: { by: host.name } }), isFileOverwritten)).toEqual([
      swarmFiles(stateOf(one), 'secret')[0]?.Spec.Labels['by'],
    ]);
    const ofNetwork = race(
      ({ name }) => ({
        command: 'createNetwork',
        network: { name: 'front', labels: { by: name }, isInternal: false, isAttachable: false },
      }),
      (state, { network }) => isNetworkOverwritten(state, network),
    );
    expect(ofNetwork).toEqual([swarmNetworks(stateOf(one))[0]?.Labels['by']]);
    // Two deploys of one stack bring the same content.
    expect(race((host) => fileEdit(host, { bytes: Uint8Array.of(1) }), isFileOverwritten)).toHaveLength(2);
  },
);

it('settings of the swarm from both sides of a partition are all kept, and a rotation reaches the other side', () => {
  const { mesh, one, two } = twoHosts();
  const edit = (host: Host, change: SwarmClusterSpec, rotated: HostRole[] = []): Command => {
    const { Spec, Version } = swarmCluster(stateOf(host));
    return {
      command: 'editCluster',
      labels: clusterSpecToLabels({ ...Spec, ...change }),
      rotated,
      version: Version.Index,
    };
  };
  split(mesh, [one], [two]);
  commandOk(
    mesh,
    one,
    edit(one, { Name: 'shop', Raft: { SnapshotInterval: 7, ElectionTick: 0 } }, ['worker']),
  );
  commandOk(mesh, two, edit(two, { Labels: { team: 'a' } }));
  const stale = edit(two, {});
  heal(mesh);
  atRest(mesh, 60_000);
  expect(() => commandOk(mesh, two, stale)).toThrow(STALE);
  const state = stateOf(two);
  expect(swarmCluster(state).Spec).toMatchObject({
    Name: 'shop',
    Raft: { SnapshotInterval: 7, ElectionTick: 10 },
  });
  expect(swarmCluster(state).Spec.Labels).toEqual({ team: 'a' });
  expect(noOpSwarmSettings(state)).toEqual(['SnapshotInterval']);
  expect(swarmNodes(state)).toHaveLength(2);

  const [member, first] = decodeChain(state.identity.chain) as [MeshCertificate, MeshCertificate];
  const stranger = { ...member, subject: new Uint8Array(32) };
  const invite = (role: HostRole, serial: string): MeshCertificate => ({
    ...member,
    kind: 'invite',
    role,
    serial,
  });
  const ended = invite('worker', inviteSerial(0, 'a'));
  const fresh = invite('worker', inviteSerial(lastInviteRotation(state, 'worker'), 'b'));
  const isRefused = (...chain: MeshCertificate[]): boolean =>
    whyNotAdmitted(state, [...chain, first], state.wall) !== null;
  expect(isRefused(stranger, ended)).toBe(true);
  expect(isRefused(stranger, invite('worker', '123456789012345678901234'))).toBe(true);
  expect(isRefused(stranger, fresh, stranger, ended)).toBe(true);
  expect(isRefused(stranger, fresh, member, ended)).toBe(false);
  expect(isRefused(member, ended)).toBe(false);
  expect(isRefused(stranger, invite('operator', inviteSerial(0, 'c')))).toBe(false);
});
