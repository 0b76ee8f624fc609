/** Versions of a service, made by updates, rollbacks and deploys. */

import { describe, expect, it } from 'vitest';
import type { DeployResult } from '../../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { PULL_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { IMAGE_LABEL } from '../../../../protocol/base/formats/spec.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { findService, isFailure } from '../../../../protocol/model/services/find.ts';
import { detailedHistory, serviceHistory } from '../../../../protocol/views/queries/versions.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

const web = (image: string, over: Partial<ServiceSpec> = {}): ServiceSpec =>
  serviceSpec('web', 3, {
    TaskTemplate: {
      ContainerSpec: { Image: image, Env: ['LEVEL=secret'], Healthcheck: { Test: ['CMD', 'true'] } },
    },
    ...over,
  });

const order = (mesh: Mesh, host: number, what: Command): DeployResult[] => {
  const { result } = commandOk(mesh, hostOf(mesh, host), what);
  return result?.ok ? [result.data as DeployResult | DeployResult[]].flat() : [];
};

const serviceOn = (mesh: Mesh, host = 1) => {
  const service = findService(stateOf(hostOf(mesh, host)), 'web');
  if (isFailure(service)) throw new Error(service.message);
  return service;
};

const versions = (mesh: Mesh, host = 1) =>
  serviceHistory(
    stateOf(hostOf(mesh, host)),
    stateOf(hostOf(mesh, host)).services.get(serviceOn(mesh, host).id)!,
  );

const rollback = (to?: number): Command => ({ command: 'rollback', service: 'web', ...(to && { to }) });

describe('a rollback', () => {
  it('of a stuck update restarts no healthy container, and describes the change', () => {
    const mesh = readyMesh(3, { image: (name) => (name === 'web:2' ? { missing: true } : {}) });
    deploy(mesh, hostOf(mesh, 1), web('web:1', { UpdateConfig: { FailureAction: 'pause' } }));
    atRest(mesh, 15_000);
    const before = idsOf(mesh);
    deploy(mesh, hostOf(mesh, 2), web('web:2', { UpdateConfig: { FailureAction: 'pause' } }));
    runFor(mesh, 15_000);
    expect(idsOf(mesh)).toEqual(before);
    const [result] = order(mesh, 3, rollback());
    expect(result).toMatchObject({ changed: ['TaskTemplate'], changes: ['image web:2 -> web:1'] });
    atRest(mesh, 20_000);
    runFor(mesh, 60_000);
    expect(idsOf(mesh)).toEqual(before);
    // These containers have an older stamp. The next version must replace them too.
    deploy(mesh, hostOf(mesh, 1), web('web:3'));
    atRest(mesh, 60_000);
    expect(idsOf(mesh).filter((id) => before.includes(id))).toEqual([]);
    expect(starts(mesh)).toBe(6);
  });

  it('replaces only the tasks that have moved to the new version', () => {
    const mesh = readyMesh(3, { image: (name) => (name === 'web:2' ? { healthyMs: null } : {}) });
    const ports = {
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80, PublishMode: 'host' as const }] },
    };
    deploy(mesh, hostOf(mesh, 1), web('web:1', ports));
    atRest(mesh, 15_000);
    const before = idsOf(mesh);
    deploy(mesh, hostOf(mesh, 2), web('web:2', ports));
    runFor(mesh, 20_000);
    const kept = idsOf(mesh).filter((id) => before.includes(id));
    expect(kept).toHaveLength(2);
    order(mesh, 3, rollback());
    atRest(mesh, 60_000);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(kept));
  });

  it('can go back to any version in the history, and to no other', () => {
    const mesh = readyMesh(3);
    for (const [at, image] of ['web:1', 'web:2', 'web:3'].entries())
      deploy(mesh, hostOf(mesh, at + 1), web(image));
    expect(versions(mesh)).toMatchObject([
      { number: 3, by: 'h3', image: 'web:3', changes: ['image web:2 -> web:3'], current: true },
      { number: 2, by: 'h2', image: 'web:2', changes: ['image web:1 -> web:2'], current: false },
      { number: 1, by: 'h1', image: 'web:1', changes: [], current: false },
    ]);
    expect(order(mesh, 2, rollback(1))).toMatchObject([{ changes: ['image web:3 -> web:1'] }]);
    expect(versions(mesh, 3).map(({ number, image }) => [number, image])).toEqual([
      [4, 'web:1'],
      [3, 'web:3'],
      [2, 'web:2'],
      [1, 'web:1'],
    ]);
    const answer = command(mesh, hostOf(mesh, 1), rollback(9));
    runFor(mesh, 1_000);
    expect(answer.result).toMatchObject({
      ok: false,
      failure: { message: 'web has no version 9: its history has 4, 3, 2, 1' },
    });
  });

  it('changes only image and container settings', () => {
    const mesh = readyMesh(1);
    const over = { Networks: [{ Target: 'front' }], EndpointSpec: { Mode: 'dnsrr' }, Labels: { team: 'a' } };
    for (const image of ['web:1', 'web:2']) deploy(mesh, hostOf(mesh, 1), web(image, over));
    expect(order(mesh, 1, rollback())).toMatchObject([{ changed: ['TaskTemplate'] }]);
    const [service] = stateOf(hostOf(mesh, 1)).services.values();
    expect(service?.spec).toMatchObject(over);
  });

  it('finds at most ten former versions', () => {
    const mesh = readyMesh(1);
    for (let i = 1; i <= 15; i++) {
      deploy(mesh, hostOf(mesh, 1), web(`web:${i}`));
      atRest(mesh, 60_000);
    }
    expect(versions(mesh).map(({ number }) => number)).toEqual([15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5]);
  });
});

describe('a deploy', () => {
  it('changes nothing after tasks were replaced by force, which makes no version', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), web('web:1'));
    atRest(mesh, 15_000);
    const [forced] = order(mesh, 1, { command: 'update', service: 'web', change: { force: true } });
    expect(forced?.changes).toEqual(['restart']);
    atRest(mesh, 60_000);
    expect(order(mesh, 2, { command: 'deploy', stack: null, services: [web('web:1')] })).toMatchObject([
      { result: 'unchanged', changed: [], changes: [] },
    ]);
    atRest(mesh, 15_000);
    expect(starts(mesh)).toBe(6);
    expect(versions(mesh)).toHaveLength(1);
    const change = { force: true, image: 'web:2' };
    const [updated] = order(mesh, 1, { command: 'update', service: 'web', change });
    expect(updated?.changes).toEqual(['image web:1 -> web:2']);
  });

  it('describes its changes in words, without values of variables', () => {
    const mesh = readyMesh(1);
    deploy(mesh, hostOf(mesh, 1), web('web:1'));
    const Labels = { team: 'a', [IMAGE_LABEL]: 'web:2', [PULL_POLICY_LABEL]: 'never' };
    const next = web('web:2', { Mode: { Replicated: { Replicas: 5 } }, Labels });
    next.TaskTemplate.ContainerSpec.Env = ['LEVEL=hidden', 'NEW=hidden'];
    next.TaskTemplate.RestartPolicy = { Condition: 'none' };
    const [result] = order(mesh, 1, { command: 'deploy', stack: null, services: [next] });
    expect(result?.changes).toEqual([
      'image web:1 -> web:2',
      'environment LEVEL, NEW',
      'restart policy',
      'replicas 3 -> 5',
      'pull policy',
      'label team',
    ]);
  });

  it('removes services that the file no longer has only with `prune`, and never those of other stacks', () => {
    const mesh = readyMesh(1);
    const named = (...names: string[]): ServiceSpec[] => names.map((name) => serviceSpec(name, 1));
    order(mesh, 1, { command: 'deploy', stack: 'o', services: named('o_a', 'o_b') });
    order(mesh, 1, { command: 'deploy', stack: 'p', services: named('p_a') });
    order(mesh, 1, { command: 'deploy', stack: null, services: named('alone') });
    const names = () => [...stateOf(hostOf(mesh, 1)).services.values()].map(({ name }) => name).sort();
    order(mesh, 1, { command: 'deploy', stack: 'o', services: named('o_a', 'o_c') });
    expect(names()).toEqual(['alone', 'o_a', 'o_b', 'o_c', 'p_a']);
    const results = order(mesh, 1, {
      command: 'deploy',
      stack: 'o',
      services: named('o_a', 'o_c'),
      prune: true,
    });
    expect(results).toMatchObject([
      { service: 'o_a', result: 'unchanged' },
      { service: 'o_c', result: 'unchanged' },
      { service: 'o_b', result: 'removed' },
    ]);
    expect(names()).toEqual(['alone', 'o_a', 'o_c', 'p_a']);
  });
});

it.each([
  { command: 'scale', service: 'web', replicas: 5 },
  { command: 'rollback', service: 'web' },
] as const)('$command is refused if the service has changed since the client read it', (change) => {
  const mesh = readyMesh(1);
  deploy(mesh, hostOf(mesh, 1), web('web:1'));
  const read = serviceOn(mesh).version;
  deploy(mesh, hostOf(mesh, 1), web('web:2'));
  const { version } = serviceOn(mesh);
  const refused = command(mesh, hostOf(mesh, 1), { ...change, version: read });
  runFor(mesh, 1_000);
  expect(JSON.stringify(refused.result)).toContain('STALE_VERSION');
  expect(serviceOn(mesh).version).toBe(version);
  commandOk(mesh, hostOf(mesh, 1), { ...change, version });
  expect(serviceOn(mesh).version).not.toBe(version);
});

it('the details of versions have their differences, and how a rollback replaces the tasks', () => {
  const mesh = readyMesh(1);
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  const first = { Image: 'web:1', Env: ['LEVEL=info', 'DB_PASSWORD=one'], Mounts };
  const second = { Image: 'web:2', Env: ['LEVEL=debug', 'DB_PASSWORD=two'] };
  const policies = { UpdateConfig: { Parallelism: 2 }, RollbackConfig: { Parallelism: 0 } };
  for (const ContainerSpec of [first, second])
    deploy(mesh, hostOf(mesh, 1), web('', { TaskTemplate: { ContainerSpec }, ...policies }));
  const detailsFor = (right: 'admin' | 'read') =>
    detailedHistory(stateOf(hostOf(mesh, 1)), serviceOn(mesh), right).map(({ details }) => details);
  const [now, former] = detailsFor('admin');
  expect(now).toMatchObject({ fromNow: [], replacement: { stopsFirst: [], parallelism: 2, volumes: [] } });
  expect(now?.differences).toContainEqual({
    key: 'environment LEVEL',
    before: 'info',
    after: 'debug',
    isPrivate: true,
  });
  expect(former?.replacement).toMatchObject({ stopsFirst: ['data'], parallelism: null, volumes: ['data'] });
  expect(former?.fromNow).toContainEqual({ key: 'image', before: 'web:2', after: 'web:1', isPrivate: false });
  expect(JSON.stringify([now, former])).not.toMatch(/"(one|two)"/);
  expect(JSON.stringify(detailsFor('read'))).not.toMatch(/info|debug/);
});

it('after rollbacks, each version has the changes against the one that ran before it', () => {
  const mesh = readyMesh(1);
  for (const tag of [1, 2, 3]) {
    deploy(mesh, hostOf(mesh, 1), web(`web:${tag}`));
    atRest(mesh, 30_000);
  }
  for (const to of [1, 2]) {
    order(mesh, 1, rollback(to));
    atRest(mesh, 30_000);
  }
  const ranBefore = [undefined, undefined, 'web:1', 'web:2', 'web:3', 'web:1'];
  const history = detailedHistory(stateOf(hostOf(mesh, 1)), serviceOn(mesh), 'admin');
  expect(history[0]).toMatchObject({ number: 5, returnsTo: 2 });
  for (const { number, image, details } of history.filter((one) => one.number > 1))
    expect(details?.differences).toMatchObject([{ key: 'image', before: ranBefore[number], after: image }]);
});
