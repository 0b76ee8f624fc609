/** A worker gets no secret by its own word (rule S3), and rolls back only as the service asks (rule T12). */

import { describe, expect, it } from 'vitest';
import { generationRolledBackTo } from '../../../protocol/auction/slots/rollout-rows.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { confirmedAttributes, unconfirmedLabels } from '../../../protocol/membership/verdict/confirmed.ts';
import { demotedKeyWarnings } from '../../../protocol/membership/verdict/demoted.ts';
import { hasProxy } from '../../../protocol/membership/verdict/proxies.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { newestFileVersion } from '../../../protocol/model/objects/files/versions.ts';
import { hostAttributes } from '../../../protocol/model/services/constraints/describe.ts';
import { stewardOf } from '../../../protocol/reconcile/containers/rollout.ts';
import { CLAIM_PHASE } from '../../../protocol/rows/records/claim.ts';
import { signRow } from '../../../protocol/rows/records/sign.ts';
import { entriesOf } from '../../../protocol/rows/records/table.ts';
import { serviceReport } from '../../../protocol/views/queries/services.ts';
import { nodeVersion } from '../../../protocol/views/swarm/nodes.ts';
import { renew } from '../../../sim/faults/upgrade.ts';
import { createCrypto, MESH } from '../../../sim/machine/crypto.ts';
import { type Host, killAgent, startAgent } from '../../../sim/machine/host.ts';
import {
  addHost,
  command,
  commandOk,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { hostOf, idsOf, readyMesh, runningOn } from '../mesh/scenario.ts';
import { storeVersionAs08 } from '../mesh/stored-rows.ts';

function deploy(mesh: Mesh, spec: ServiceSpec): DeployResult {
  const { result } = commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [spec] });
  return Object(result).data[0];
}
const serviceOn = (host: Host) => [...stateOf(host).services.values()][0]!;

describe('a secret', () => {
  const setSecret = (mesh: Mesh, byte = 1): unknown => {
    const file = { kind: 'secret', name: 'pw', bytes: Uint8Array.of(byte), isFolder: false } as const;
    return commandOk(mesh, hostOf(mesh, 1), { command: 'setFile', file, stack: null });
  };
  const vault = (...Constraints: string[]): ServiceSpec =>
    serviceSpec('vault', 1, {
      TaskTemplate: {
        ContainerSpec: { Image: 'web:1', Secrets: [{ SecretName: 'pw', File: { Name: 'pw' } }] },
        Placement: { Constraints },
      },
    });
  const canRead = (host: Host): boolean =>
    readFileContent(stateOf(host), newestFileVersion(stateOf(host).table, 'secret', 'pw')!.id) !== null;
  const restartWith = (host: Host, labels: Record<string, string>): void => {
    killAgent(host);
    host.labels = labels;
    startAgent(host);
  };
  const OWN = { vault: 'yes', role: 'manager', 'shoal.confirmed.node.hostname': 'h2' };

  it.each([
    ['node.labels.vault==yes', 'vault=yes'],
    ['node.hostname==h2', 'shoal.confirmed.node.hostname=h2'],
    ['node.hostname!=h1', 'shoal.confirmed.node.hostname=h2'],
    ['node.role==manager', 'shoal.confirmed.node.role=manager'],
    ['node.role!=worker', 'shoal.confirmed.node.role=manager'],
  ])('with %s reaches a worker only after the command that deploy and ps name', (constraint, label) => {
    const mesh = readyMesh(2, { workers: ['h2'], labels: (index) => (index === 2 ? OWN : {}) });
    const [operator, worker] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    setSecret(mesh);
    // Only the worker meets the constraint.
    commandOk(mesh, operator, {
      command: 'setHostLabels',
      host: 'h1',
      set: { 'shoal.role': 'worker' },
      remove: [],
    });
    const advice = `run \`shoal host label h2 ${label}\``;
    expect(deploy(mesh, vault(constraint)).notes).toEqual([expect.stringContaining(advice)]);
    runFor(mesh, 4_000);
    expect(canRead(worker)).toBe(false);
    expect(serviceReport(stateOf(operator), serviceOn(operator)).tasks[0]?.message).toContain(advice);
    const set = Object.fromEntries([label.split('=')]);
    commandOk(mesh, operator, { command: 'setHostLabels', host: 'h2', set, remove: [] });
    runUntilTrue(mesh, 15_000, () => runningOn(worker).length === 1);
  });

  it('reaches a worker by its id, its certificate and without constraints, and by no other fact', () => {
    const mesh = readyMesh(2, { workers: ['h2'] });
    const worker = hostOf(mesh, 2);
    const reaches = (constraints: string[], at: number): boolean => {
      deploy(mesh, { ...vault(), TaskTemplate: { ContainerSpec: { Image: 'web:1' } } });
      setSecret(mesh, at);
      deploy(mesh, vault(...constraints));
      runFor(mesh, 3_000);
      return canRead(worker);
    };
    const cases = [
      [],
      [`node.id==${worker.id}`],
      ['node.role==worker'],
      ['node.role==manager'],
      ['node.platform.os==linux'],
    ];
    expect(cases.map(reaches)).toEqual([true, true, true, false, false]);
  });

  it('reaches the workers of an upgrade by the labels that they had', () => {
    const labels = (index: number) => (index % 2 === 0 ? { vault: 'yes' } : {}) as Record<string, string>;
    const mesh = readyMesh(2, { workers: ['h2', 'h4'], tooOld: ['h1', 'h2'], labels });
    const [operator, worker] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    addHost(mesh);
    runFor(mesh, 5_000);
    for (const host of mesh.hosts) if (host.isTooOld) renew(host);
    runFor(mesh, 5_000);
    const later = addHost(mesh);
    restartWith(worker, { vault: 'yes', bank: 'yes' });
    runFor(mesh, 5_000);
    restartWith(operator, {});
    runFor(mesh, 5_000);
    setSecret(mesh);
    deploy(mesh, vault('node.labels.vault==yes', 'node.hostname!=h1'));
    runUntilTrue(mesh, 15_000, () => runningOn(worker).length === 1);
    expect(canRead(later)).toBe(false);
    expect(confirmedAttributes(stateOf(operator), worker.id)).not.toHaveProperty(['node.labels.bank']);
  });

  it('stays on the operator host when a worker calls itself a manager', () => {
    const mesh = readyMesh(2, { workers: ['h2'] });
    const [operator, worker] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    setSecret(mesh);
    deploy(mesh, vault('node.role==manager'));
    runUntilTrue(mesh, 15_000, () => runningOn(operator).length === 1);
    const before = idsOf(mesh);
    restartWith(worker, { role: 'manager' });
    runFor(mesh, 15_000);
    expect(unconfirmedLabels(stateOf(operator), worker.id)).toEqual(['role']);
    expect([canRead(worker), idsOf(mesh)]).toEqual([false, before]);
    expect(hostAttributes(stateOf(operator), operator.id).hasRole('manager')).toBe(true);
    commandOk(mesh, operator, { command: 'setHostLabels', host: 'h2', set: { role: 'manager' }, remove: [] });
    expect(unconfirmedLabels(stateOf(operator), worker.id)).toEqual([]);
    runUntilTrue(mesh, 15_000, () => canRead(worker));
    expect(hostAttributes(stateOf(operator), operator.id).hasRole('manager')).toBe(false);
  });

  it('of a certificate does not reach a worker that drops the label which kept it out at the upgrade', () => {
    const labels = () => ({ 'shoal.ingress': 'false' });
    const mesh = readyMesh(2, { workers: ['h2'], tooOld: ['h1'], labels });
    const [operator, worker] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    renew(operator);
    runFor(mesh, 5_000);
    restartWith(worker, {});
    runFor(mesh, 5_000);
    expect(hasProxy(stateOf(operator), worker.id)).toBe(false);
    commandOk(mesh, operator, {
      command: 'setHostLabels',
      host: 'h2',
      set: { 'shoal.ingress': 'true' },
      remove: [],
    });
    expect(hasProxy(stateOf(operator), worker.id)).toBe(true);
  });

  it('is not confirmed by a worker that states an older version', () => {
    const mesh = readyMesh(2, { workers: ['h2'], tooOld: ['h2'], labels: () => ({ vault: 'yes' }) });
    renew(hostOf(mesh, 2));
    runFor(mesh, 5_000);
    expect(confirmedAttributes(stateOf(hostOf(mesh, 1)), hostOf(mesh, 2).id)).toEqual({});
  });
});

describe('a rollback', () => {
  const web = (
    version: number,
    FailureAction: 'pause' | 'rollback' = 'rollback',
    more: object = {},
  ): ServiceSpec =>
    serviceSpec('web', 1, {
      TaskTemplate: { ContainerSpec: { Image: `web:${version}`, ...more } },
      UpdateConfig: { FailureAction },
    });
  const imagesOf = (mesh: Mesh): string[] => [
    ...new Set(mesh.hosts.map((host) => serviceOn(host).spec.TaskTemplate.ContainerSpec.Image)),
  ];
  /** Deploys one version after the other, and returns their generations. */
  const deployAll = (mesh: Mesh, ...specs: ServiceSpec[]): string[] =>
    specs.map((spec) => {
      deploy(mesh, spec);
      runFor(mesh, 12_000);
      return serviceOn(hostOf(mesh, 1)).generation;
    });
  const storeAll = (mesh: Mesh, ...specs: ServiceSpec[]): string[] =>
    specs.map((spec) => {
      const generation = storeVersionAs08(hostOf(mesh, 1), spec);
      runFor(mesh, 12_000);
      return generation;
    });
  let seq = 90_000;
  function tell(
    mesh: Mesh,
    by: Host,
    about: { kind: string; id: string; group: string },
    body: object,
  ): void {
    const row = signRow(createCrypto(by.name), MESH, {
      ...about,
      origin: by.id,
      hlc: 0,
      epoch: 1,
      seq: seq++,
      body: encode(body),
    });
    for (const host of mesh.hosts.filter((other) => other !== by))
      host.agent?.loop.post({
        kind: 'message',
        from: by.id,
        message: { type: 'rows', how: 'repair', rows: [row] },
      });
    runFor(mesh, 3_000);
  }
  function sendBack(mesh: Mesh, by: Host, to = ''): void {
    const { id, generation } = serviceOn(hostOf(mesh, 1));
    const back = { from: generation, to, why: '', times: 1, at: 0 };
    tell(mesh, by, { kind: 'rollout', id, group: 'update' }, { generation, slots: [], floor: '', back });
  }

  it.each([
    { by: 3, action: 'rollback', to: 1, runs: 'web:2' },
    { by: 3, action: 'rollback', to: 0, runs: 'web:3' },
    { by: 3, action: 'pause', to: 1, runs: 'web:3' },
    { by: 2, action: 'pause', to: 0, runs: 'web:1' },
  ] as const)(
    'by h$by to version $to with the action $action leaves $runs on every host',
    ({ by, action, to, runs }) => {
      const mesh = readyMesh(3, { workers: ['h3'] });
      const generations = storeAll(mesh, web(1, action), web(2, action), web(3, action));
      sendBack(mesh, hostOf(mesh, by), generations[to]);
      runFor(mesh, 15_000);
      expect(imagesOf(mesh)).toEqual([runs]);
    },
  );

  it.each([2, 3])('in the form of 0.8 by h%i takes back no recorded release', (by) => {
    const mesh = readyMesh(3, { workers: ['h3'] });
    const [older] = storeAll(mesh, web(1), web(2));
    const [last] = deployAll(mesh, web(3), web(4));
    for (const to of [older, last]) sendBack(mesh, hostOf(mesh, by), to);
    runFor(mesh, 15_000);
    expect(imagesOf(mesh)).toEqual(['web:4']);
  });

  it('that a worker may not make does not begin to count when the worker is removed', () => {
    const mesh = readyMesh(3, { workers: ['h3'] });
    const [oldest] = storeAll(mesh, web(1), web(2), web(3));
    killAgent(hostOf(mesh, 3));
    sendBack(mesh, hostOf(mesh, 3), oldest);
    const first = hostOf(mesh, 1);
    commandOk(mesh, first, { command: 'removeHost', host: 'h3', force: true });
    runFor(mesh, 15_000);
    killAgent(first);
    startAgent(first);
    runFor(mesh, 5_000);
    for (const host of [first, hostOf(mesh, 2)])
      expect(serviceOn(host).spec.TaskTemplate.ContainerSpec.Image).toBe('web:3');
  });

  /** Makes a mesh in which the steward of `web` is a worker, and only `web:1` starts. */
  function withWorkerAsSteward(): Mesh {
    const image = (name: string) => (name === 'web:1' ? {} : { exitMs: 500, exitCode: 1 });
    const mesh = readyMesh(3, { workers: ['h2', 'h3'], image });
    const first = hostOf(mesh, 1);
    while (stewardOf(stateOf(first), deploy(mesh, web(1)).id) === first.id)
      commandOk(mesh, first, { command: 'removeServices', services: ['web'] });
    runFor(mesh, 8_000);
    return mesh;
  }

  it('of a worker that drives the update holds, also when the policy changes', () => {
    const mesh = withWorkerAsSteward();
    deployAll(mesh, web(2));
    expect(imagesOf(mesh)).toEqual(['web:1']);
    const before = idsOf(mesh);
    deployAll(mesh, web(1, 'pause'));
    expect([imagesOf(mesh), idsOf(mesh)]).toEqual([['web:1'], before]);
  });

  it('past a version that has failed too is written by an operator host', () => {
    const mesh = withWorkerAsSteward();
    deployAll(mesh, web(2, 'pause'), web(3));
    runUntilTrue(mesh, 60_000, () => String(imagesOf(mesh)) === 'web:1');
    const first = hostOf(mesh, 1);
    expect(serviceOn(first).releases.at(-1)).toMatchObject({ deploy: { kind: 'undo', host: first.id } });
  });

  it('of 0.8 lasts through a change of settings and a failed update, and keeps its containers', () => {
    const mesh = readyMesh(2, { image: (name) => (name === 'web:3' ? { exitMs: 500, exitCode: 1 } : {}) });
    const [first] = storeAll(mesh, web(1), web(2));
    sendBack(mesh, hostOf(mesh, 2), first);
    runFor(mesh, 15_000);
    const before = idsOf(mesh);
    deployAll(mesh, { ...web(1), Labels: { team: 'a' } }, web(3));
    expect([imagesOf(mesh), idsOf(mesh)]).toEqual([['web:1'], before]);
    expect(serviceOn(hostOf(mesh, 1)).spec.Labels).toEqual({ team: 'a' });
  });

  it('that a worker wrote before the upgrade stays', () => {
    const mesh = readyMesh(2, { workers: ['h2'] });
    const first = hostOf(mesh, 1);
    const [oldest] = storeAll(mesh, web(1), web(2), web(3));
    sendBack(mesh, hostOf(mesh, 2), oldest);
    killAgent(first);
    first.isTooOld = true;
    startAgent(first);
    runFor(mesh, 3_000);
    renew(first);
    runFor(mesh, 10_000);
    expect(imagesOf(mesh)).toEqual(['web:1']);
  });

  it("by a worker's claim leaves the task of another host alone", () => {
    const mesh = readyMesh(2, { workers: ['h2'] });
    const [first, worker] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability: 'pause' });
    const data = { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] };
    const [to = '', group = ''] = deployAll(mesh, web(1, 'pause', data), web(2, 'pause', data));
    const id = serviceOn(first).slots[0]!;
    const held = entriesOf(stateOf(first).table, 'claim', id).find(({ row }) => row.group === group)!;
    const before = runningOn(first);
    const body = { ...held.body, run: CLAIM_PHASE.released, reason: { kind: 'put-back', to }, note: '' };
    // The worker's agent would take the row for one of a lost store, and void it.
    killAgent(worker);
    tell(mesh, worker, { kind: 'claim', id, group }, body);
    expect(entriesOf(stateOf(first).table, 'claim', id).map(({ body }) => body.reason?.kind)).toContain(
      'put-back',
    );
    expect(generationRolledBackTo(stateOf(first), serviceOn(first), id)).toBeNull();
    expect(runningOn(first)).toEqual(before);
  });
});

it('a demoted host is named as an operator until it is promoted or removed', () => {
  const mesh = readyMesh(3, { workers: ['h3'] });
  const first = hostOf(mesh, 1);
  const setRole = ({ id: host }: Host, Role: 'manager' | 'worker'): string => {
    const spec = { Labels: {}, Role, Availability: 'active' } as const;
    const answer = command(mesh, first, {
      command: 'editHost',
      host,
      spec,
      version: nodeVersion(stateOf(first), host),
    });
    runUntilTrue(mesh, 2_000, () => answer.result !== null);
    return answer.result?.ok === false ? answer.result.failure.message : 'accepted';
  };
  expect(setRole(hostOf(mesh, 3), 'manager')).toContain('rejoin with the manager token');
  expect(setRole(hostOf(mesh, 2), 'worker')).toBe('accepted');
  expect(demotedKeyWarnings(stateOf(first))).toEqual([
    expect.stringMatching(/^h2 is demoted, but keeps .* --force h2`/),
  ]);
  expect(setRole(first, 'worker')).toContain('is the last manager');
  expect(setRole(hostOf(mesh, 2), 'manager')).toBe('accepted');
  expect(demotedKeyWarnings(stateOf(first))).toEqual([]);
  setRole(hostOf(mesh, 2), 'worker');
  commandOk(mesh, first, { command: 'removeHost', host: 'h2', force: true });
  expect(demotedKeyWarnings(stateOf(first))).toEqual([]);
});
