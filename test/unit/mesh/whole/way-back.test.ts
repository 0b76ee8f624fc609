/** The advised rollback brings back the last release that worked (rule C51). */

import { describe, expect, it } from 'vitest';
import { fixLines } from '../../../../cli/follow/problem-text.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { StackRollbackPlan } from '../../../../protocol/base/contract/stacks.ts';
import { ADDED_ROUTES_LABEL, DOMAINS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { fileUses } from '../../../../protocol/model/files/uses.ts';
import { saveObject } from '../../../../protocol/model/objects/store.ts';
import {
  type StoredDeploy,
  stackDeploysType,
} from '../../../../protocol/model/objects/types/stack-deploys.ts';
import { beginCommandWrites, writeGroup } from '../../../../protocol/model/services/write.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { rollbackOffer } from '../../../../protocol/views/problems/rollback-offer.ts';
import { stackComposeFile } from '../../../../protocol/views/queries/stacks.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { lookAt } from '../deploy-and-wait.ts';
import { infoOf } from '../releases.ts';
import { storeServices } from '../stored-rows.ts';
import { content, secret } from '../users.ts';
import {
  at,
  begin,
  behind,
  behindDomain,
  containersOf,
  deployChecking,
  deployFile,
  MIGRATED,
  on,
  order,
  overlayMesh,
  RETURNS,
  service,
  servicesIn,
  start,
} from './stack.ts';

const adviceFor = (mesh: Mesh, name: string) =>
  lookAt(stateOf(mesh.hosts[0]!)).services.find((one) => one.name === name)?.outcome?.rollback;

function withSecret(spec: ServiceSpec, name = 's_password'): ServiceSpec {
  Object.assign(spec.TaskTemplate.ContainerSpec, secret(name));
  return spec;
}

const secretsIn = (mesh: Mesh): string[] =>
  servicesIn(mesh).flatMap(({ spec }) => fileUses(spec).map(({ id }) => id));
const BAD_WEB = { ContainerSpec: { Image: 'web:bad' } };
const STACK = { type: 'stack', name: 's' };
const PAUSES = { UpdateConfig: { FailureAction: 'pause' } } as const;

it('the command and status advise the rollback of a service if the deploy has changed only that', () => {
  const db = service('db:good-5432');
  const mesh = start(db, service('web:good-80', 8080));
  deployFile(mesh, [db, service('web:bad-80', 8081, PAUSES)]);
  const stopped = overallStatus(stateOf(mesh.hosts[0]!)).troubles.find(
    ({ kind }) => kind === 'update-stopped',
  );
  expect([adviceFor(mesh, 's_web'), stopped?.rollback]).toEqual(
    Array(2).fill({ type: 'service', name: 's_web' }),
  );
});

it.each([
  [PAUSES, STACK],
  [{}, undefined],
])(
  'they advise that of the stack if several services have stayed, also when repeated (%j)',
  (policy, advice) => {
    const file = (web: string, network: string) => [
      service('db:good-5432', undefined, on(network)),
      service(`web:${web}-80`, 8080, { ...on(network), ...policy }),
    ];
    const mesh = start(...file('good', 'back'));
    for (const _ of [1, 2]) {
      deployFile(mesh, file('bad', 'other'));
      expect(adviceFor(mesh, 's_web')).toEqual(advice);
    }
    order(mesh, { command: 'rollbackStack', stack: 's' });
    runFor(mesh, 30_000);
    expect(servicesIn(mesh).map(({ name }) => infoOf(mesh, name))).toMatchObject(
      Array(2).fill({ networks: ['back'] }),
    );
    expect(overallStatus(stateOf(mesh.hosts[0]!))).toMatchObject({ isWell: true });
    expect(overallStatus(stateOf(mesh.hosts[0]!)).kept).toBeUndefined();
  },
);

it.each([
  ['a migration', (tag: string) => service(`migrate:${tag === 'bad' ? 'two' : 'one'}`)],
  ['a service that is back too', (tag: string) => service(`api:${tag}-80`, 8081, RETURNS)],
  ['a new service', (tag: string) => (tag === 'bad' ? service('cache:good') : [])],
])('after an automatic rollback, none of the stack is advised for %s', (_, other) => {
  const file = (tag: string) => [other(tag), service(`web:${tag}-80`, 8080, RETURNS)].flat();
  const mesh = start(...file('good'));
  deployFile(mesh, file('bad'));
  runFor(mesh, 30_000);
  const { troubles } = overallStatus(stateOf(mesh.hosts[0]!));
  expect(troubles.map(({ kind }) => kind)).toEqual(['rolled-back']);
  expect(troubles.flatMap(({ rollback }) => rollback ?? [])).toEqual([]);
});

it('a rollback after an undo replaces no container, and ends the problem of a new service', () => {
  const mesh = start(service('web:one-80', 8080));
  deployFile(mesh, [service('web:two-80', 8080), service('web2:x', undefined, { TaskTemplate: BAD_WEB })]);
  runFor(mesh, 30_000);
  const kinds = () => overallStatus(stateOf(mesh.hosts[0]!)).troubles.map(({ kind }) => kind);
  const ids = () => containersOf(mesh).map(({ seen }) => seen.id);
  const before = ids();
  expect(kinds()).toEqual(['rolled-back']);
  order(mesh, { command: 'rollbackStack', stack: 's' });
  runFor(mesh, 30_000);
  expect([kinds(), ids(), behind(mesh, 8080)]).toEqual([[], before, ['web:one-80']]);
});

it('the file of a stack is the newest one that was not undone', () => {
  const mesh = overlayMesh();
  const shownAfter = (text: string) => {
    begin(mesh, [service(`web:${text}-80`, 8080)]);
    order(mesh, { command: 'storeStackFile', stack: 's', text });
    runFor(mesh, 40_000);
    const { text: shown, changed } = stackComposeFile(stateOf(mesh.hosts[0]!), 's');
    return [shown, ...changed].join();
  };
  const texts = ['one', 'bad2', 'bad3', 'one', 'bad4', 'five', 'bad6'];
  expect(texts.map(shownAfter)).toEqual(['one', 'one', 'one', 'one', 'one', 'five', 'five']);
});

it('a rollback takes back the last deploy that 0.8 has stored, once', () => {
  const mesh = overlayMesh();
  const host = mesh.hosts[0]!;
  for (const tag of ['one', 'two']) {
    const services = [service(`web:${tag}-80`, 8080)];
    const [held] = servicesIn(mesh);
    const previous = held && { task: held.spec.TaskTemplate, hostPorts: [], number: 1 };
    storeServices(host, { command: 'deploy', stack: 's', services }, (spec) => spec);
    if (previous) writeGroup(stateOf(host), held.id, 'Previous', previous);
    runFor(mesh, 40_000);
  }
  const { id } = servicesIn(mesh)[0]!;
  const services = [{ id, service: 's_web', result: 'updated', changes: ['image'], versions: [1, 2] }];
  const stored = { number: 2, at: Math.floor(stateOf(host).wall), by: 'h1', caller: null, services };
  beginCommandWrites(stateOf(host));
  saveObject(stateOf(host), stackDeploysType, 's', [stored as StoredDeploy]);
  runFor(mesh, 5_000);
  expect(behind(mesh, 8080)).toEqual(['web:two-80']);
  for (const returns of [[{ service: 's_web', to: 1 }], []]) {
    expect(order(mesh, { command: 'rollbackStack', stack: 's' })).toMatchObject({ returns });
    runFor(mesh, 40_000);
    expect(behind(mesh, 8080)).toEqual(['web:one-80']);
  }
});

it.each<Command>([
  { command: 'rollback', service: 's_web' },
  { command: 'rollbackStack', stack: 's' },
])('$command undoes the move of a domain to a closed port without the release before it', (rollback) => {
  const web = (version: string, route: string) =>
    service(`web:${version}-80`, undefined, { Labels: { [DOMAINS_LABEL]: route } });
  const mesh = start(web('one', 'a.test:80'));
  deployFile(mesh, [web('two', 'a.test:80')]);
  // Under its old name, the deploy would be refused (rule C57).
  deployFile(mesh, [web('two', 'b.test:81')]);
  expect(rollbackOffer(stateOf(mesh.hosts[0]!), servicesIn(mesh)[0]!)).toEqual({
    type: 'service',
    name: 's_web',
  });
  order(mesh, rollback);
  runFor(mesh, 30_000);
  expect(behindDomain(mesh, 'a.test')).toEqual(['web:two-80']);
});

it('there is nothing to roll back if the deploy has only created the failing service', () => {
  const mesh = start(service('web:good-80', 8080));
  deployFile(mesh, [service('app:bad-80', 8080)]);
  expect(adviceFor(mesh, 's_app')).toBeUndefined();
});

it.each([{}, PAUSES])('after two failed deploys, a shared secret has one value (%j)', (policy) => {
  const mesh = overlayMesh();
  const deploy = (web: string, password: string) =>
    deployFile(
      mesh,
      [withSecret(service('db:good-5432')), withSecret(service(`web:${web}-80`, 8080, policy))],
      {
        files: [content('s_password', password)],
      },
    );
  deploy('good', 'one');
  const before = secretsIn(mesh);
  deploy('bad', 'two');
  runFor(mesh, 30_000);
  deploy('bad2', 'two');
  expect(adviceFor(mesh, 's_web')).toEqual(policy === PAUSES ? { ...STACK, firstDeploy: 2 } : undefined);
  if (policy === PAUSES) order(mesh, { command: 'rollbackStack', stack: 's', force: true });
  runFor(mesh, 60_000);
  expect(secretsIn(mesh)).toEqual(before);
});

describe.each([{}, PAUSES])('after a deploy that has failed for the web alone (%j)', (policy) => {
  const file = (web: string, worker: string, more = {}) => [
    service(`web:${web}-80`, 8080, policy),
    service(`worker:${worker}`, undefined, more),
  ];
  function deploy(mesh: Mesh, text: string, services: ServiceSpec[]): void {
    deployFile(mesh, services);
    order(mesh, { command: 'storeStackFile', stack: 's', text });
  }
  function afterFailure(): Mesh {
    const mesh = overlayMesh();
    deploy(mesh, 'one', file('one', 'one'));
    deploy(mesh, 'two', file('bad2', 'two', { Labels: { team: 'red' } }));
    return mesh;
  }
  function rollBack(mesh: Mesh): StackRollbackPlan {
    const done = order<StackRollbackPlan>(mesh, { command: 'rollbackStack', stack: 's' });
    runFor(mesh, 30_000);
    return done;
  }
  const imagesIn = (mesh: Mesh) => [...new Set(containersOf(mesh).map(({ plan }) => plan.image))].sort();

  it('the rollback of further failures returns the first file, and a second one nothing', () => {
    const mesh = afterFailure();
    deploy(mesh, 'three', file('bad3', 'three', { Labels: { team: 'blue' } }));
    deploy(mesh, 'four', file('bad4', 'three', { Labels: { team: 'blue' } }));
    expect(rollBack(mesh).firstDeploy).toBe(2);
    expect(imagesIn(mesh)).toEqual(['web:one-80', 'worker:one']);
    expect(stackComposeFile(stateOf(mesh.hosts[0]!), 's')).toMatchObject({ text: 'one', changed: [] });
    expect(rollBack(mesh).returns).toEqual([]);
  });

  it('the rollback of a repair that has worked takes back only that, also when repeated', () => {
    const mesh = afterFailure();
    deploy(mesh, 'three', file('three', 'three'));
    expect(rollBack(mesh).firstDeploy).toBeUndefined();
    expect(rollBack(mesh).returns).toEqual([]);
    expect(imagesIn(mesh)).toEqual(['web:one-80', policy === PAUSES ? 'worker:two' : 'worker:one']);
  });

  it('the rollback of a later failure stops at that repair', () => {
    const mesh = afterFailure();
    deploy(mesh, 'three', file('three', 'three'));
    deploy(mesh, 'four', file('bad4', 'four'));
    rollBack(mesh);
    expect(imagesIn(mesh)).toEqual(['web:three-80', 'worker:three']);
  });

  it('a failed update by hand does not make that repair a failure', () => {
    const mesh = afterFailure();
    deploy(mesh, 'three', file('three', 'three'));
    order(mesh, { command: 'update', service: 's_web', change: { image: 'web:bad4-80' } });
    runFor(mesh, 30_000);
    expect(rollBack(mesh).firstDeploy).toBeUndefined();
  });

  it('the rollback keeps a change that was made by hand between two failures', () => {
    const mesh = afterFailure();
    order(mesh, { command: 'update', service: 's_worker', change: { image: 'worker:own' } });
    runFor(mesh, 30_000);
    deploy(mesh, 'three', file('bad3', 'three'));
    rollBack(mesh);
    expect(imagesIn(mesh)).toEqual(['web:one-80', 'worker:own']);
  });
});

it('an external secret keeps its value, unless the rollback undoes only its change', () => {
  const mesh = overlayMesh();
  const setKey = (value: string) => {
    order(mesh, { command: 'setFile', file: content('key', value), stack: null });
    runFor(mesh, 30_000);
    return secretsIn(mesh);
  };
  setKey('one');
  for (const version of ['one', 'two'])
    deployFile(mesh, [withSecret(service(`web:${version}-80`, 8080), 'key')]);
  const renewed = setKey('two');
  order(mesh, { command: 'rollback', service: 's_web', to: 1 });
  runFor(mesh, 30_000);
  expect([behind(mesh, 8080), secretsIn(mesh)]).toEqual([['web:one-80'], renewed]);
  expect(setKey('three')).not.toEqual(renewed);
  order(mesh, { command: 'rollback', service: 's_web' });
  expect(secretsIn(mesh)).toEqual(renewed);
});

function startExposed(): Mesh {
  return start(
    service('web:good-80', undefined, { Labels: { [ADDED_ROUTES_LABEL]: 'a.test:80' } }),
    service('db:good-5432'),
  );
}

it('a rename is refused until the file names the added domains, or the user agrees to lose them', () => {
  const renamed = (more = {}) => [service('api:good-80', undefined, more), service('db:good-5432')];
  const mesh = startExposed();
  expect(() => begin(mesh, renamed())).toThrow(
    /a.test would go offline with s_web: write `shoal.host: a.test:80`/,
  );
  const check = () => expect(behindDomain(mesh, 'a.test')).not.toEqual([]);
  expect(deployChecking(mesh, renamed(at('a.test')), check)).toBe(true);
  expect(behindDomain(mesh, 'a.test')).toEqual(['api:good-80']);
  expect(deployFile(startExposed(), renamed(), { confirm: 'all' })).toBe(true);
});

it('without a successor, a prune only names the added domains', () => {
  const results = begin(startExposed(), [service('db:good-5432')]);
  expect(results.at(-1)?.notes).toContain('a.test will go offline with s_web');
});

it('a deploy whose migration fails gives each piece of advice once', () => {
  const file = (migration: string, web: string) => [
    service(`migrate:${migration}`),
    service(`web:${web}-80`, 8080, MIGRATED),
  ];
  const mesh = start(...file('good', 'one'));
  deployFile(mesh, file('bad', 'two'));
  const lists = overallStatus(stateOf(mesh.hosts[0]!)).troubles.map(({ fixes = [] }) => fixes);
  const text = fixLines(lists).join('\n');
  expect(text).toContain('shoal update --force s_migrate');
  expect(text.match(/deploy again/g), text).toHaveLength(1);
  expect(text).not.toMatch(/^and:/m);
});
