/**
 * Stacks are stopped, started and rolled back as a whole, and keep their ended containers (rules C19, C50,
 * C51).
 */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { StackRollbackPlan } from '../../../../protocol/base/contract/stacks.ts';
import { HTTP_CHECK_LABEL, SCHEDULE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { stackHistory } from '../../../../protocol/views/queries/deploys.ts';
import { stackComposeFile } from '../../../../protocol/views/queries/stacks.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import {
  alive,
  command,
  commandOk,
  type Mesh,
  runFor,
  runUntilTrue,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { finding } from '../findings.ts';
import { AFTER_MIGRATION, imagesOf, infoOf, releaseMesh, service } from '../releases.ts';
import { hostOf, starts } from '../scenario.ts';

const first = (mesh: Mesh) => stateOf(alive(mesh)[0]!);

function give<T>(mesh: Mesh, what: Command, thenMs = 0): T {
  const { data } = Object(commandOk(mesh, alive(mesh)[0]!, what).result);
  runFor(mesh, thenMs);
  return data;
}

function refusal(mesh: Mesh, what: Command): string {
  const answer = command(mesh, hostOf(mesh, 1), what);
  runUntilTrue(mesh, 2_000, () => answer.result !== null);
  return Object(answer.result).failure?.message ?? JSON.stringify(answer.result);
}

const deploy = (mesh: Mesh, ...services: ServiceSpec[]) =>
  give(mesh, { command: 'deploy', stack: 'shop', services }, 60_000);
const stop = (mesh: Mesh, thenMs = 0) =>
  give<{ result: { findings?: unknown[] } }[]>(mesh, { command: 'stop', names: ['shop'] }, thenMs);
const start = (mesh: Mesh, thenMs = 0, name = 'shop') =>
  give(mesh, { command: 'start', names: [name] }, thenMs);
const rollBack = (mesh: Mesh, thenMs = 60_000) =>
  give<StackRollbackPlan>(mesh, { command: 'rollbackStack', stack: 'shop' }, thenMs);
const NAMES = ['web', 'app', 'db', 'migrate'];
const images = (mesh: Mesh) => NAMES.flatMap((name) => imagesOf(mesh, name));

function on(host: string, spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.Placement = { Constraints: [`node.hostname==${host}`] };
  return spec;
}

function withVolume(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Source: 'rows', Target: '/data' }];
  return spec;
}

/** The names of the services whose containers run, each time that this changes. */
function watch(mesh: Mesh, ms: number, look = () => images(mesh).join(' ')): string[] {
  const seen = [look()];
  for (let left = ms; left > 0; left -= 50) {
    runFor(mesh, 50);
    if (look() !== seen.at(-1)) seen.push(look());
  }
  return seen;
}

const chain = (version = '1'): ServiceSpec[] => [
  on('h1', service(`db:${version}`)),
  on('h2', service(`app:${version}`, 1, 'db:service_started')),
  on('h3', service(`web:${version}`, 1, 'app:service_started')),
];

describe('a stop', () => {
  it('ends services after their dependants on other hosts, and a start begins with the others', () => {
    const mesh = releaseMesh(3, { image: () => ({ stopMs: 4_000, startMs: 500 }) });
    deploy(mesh, ...chain());
    stop(mesh);
    expect(infoOf(mesh, 'db')?.stopped).toBe('stopping');
    expect(watch(mesh, 30_000)).toEqual(['web:1 app:1 db:1', 'app:1 db:1', 'db:1', '']);
    expect(overallStatus(first(mesh))).toMatchObject({ isWell: true, stopped: ['app', 'db', 'web'] });
    expect(infoOf(mesh, 'db')).toMatchObject({ stopped: 'stopped', desired: 0 });
    start(mesh, 0, 'web');
    expect(watch(mesh, 10_000)).toEqual(['', 'db:1', 'app:1 db:1', 'web:1 app:1 db:1']);
  });

  it('is not held up by a dead host, which it names', () => {
    const mesh = releaseMesh();
    deploy(mesh, ...chain());
    cutPower(hostOf(mesh, 3));
    runFor(mesh, 10_000);
    stop(mesh, 12_000);
    expect(infoOf(mesh, 'web')).toMatchObject({ stopped: 'stopped', mayRunOn: ['h3'] });
    expect(images(mesh)).toEqual([]);
  });

  it('keeps replicas and finished jobs, and outlasts an update; a deploy ends it', () => {
    const mesh = releaseMesh();
    const specs = [service('migrate:ok-1'), service('app:1', 2, AFTER_MIGRATION)];
    deploy(mesh, ...specs);
    give(mesh, { command: 'scale', service: 'app', replicas: 3 }, 5_000);
    stop(mesh, 15_000);
    const before = starts(mesh);
    give(mesh, { command: 'update', service: 'app', change: { image: 'app:2' } }, 15_000);
    expect(images(mesh)).toEqual([]);
    start(mesh, 30_000);
    expect([images(mesh), starts(mesh) - before]).toEqual([['app:2', 'app:2', 'app:2'], 3]);
    stop(mesh, 15_000);
    deploy(mesh, ...specs);
    expect([images(mesh), starts(mesh) - before]).toEqual([['app:1', 'app:1'], 5]);
  });

  it('during an update still ends the dependants first, and a bad release that came meanwhile goes back', () => {
    const mesh = releaseMesh(3, {
      image: (name) => ({ stopMs: 4_000, ...(name === 'app:bad' && { exitMs: 500, exitCode: 1 }) }),
    });
    const app = {
      ...service('app:1', 3, 'db:service_started'),
      UpdateConfig: { FailureAction: 'rollback' },
    } as const;
    deploy(mesh, service('db:1'), app);
    give(mesh, { command: 'update', service: 'app', change: { image: 'app:bad' } });
    stop(mesh);
    expect(watch(mesh, 30_000).slice(-2)).toEqual(['db:1', '']);
    start(mesh, 120_000);
    expect(images(mesh)).toEqual(['app:1', 'app:1', 'app:1', 'db:1']);
  });

  it('means the stack, not the service of that name in another stack', () => {
    const mesh = releaseMesh(1);
    deploy(mesh, service('db:1'));
    give(
      mesh,
      { command: 'deploy', stack: 'other', services: [{ ...service('app:1'), Name: 'other_shop' }] },
      5_000,
    );
    stop(mesh, 15_000);
    expect(images(mesh)).toEqual(['app:1']);
  });

  it('ends the run of a scheduled job, and the start makes up for no tick', () => {
    const mesh = releaseMesh(1);
    const job = service('app:ok-3000');
    job.TaskTemplate.ContainerSpec.Labels = { [SCHEDULE_LABEL]: '*/10 * * * *' };
    job.Mode = { ReplicatedJob: {} };
    deploy(mesh, job);
    runUntilTrue(mesh, 700_000, () => images(mesh).length > 0);
    stop(mesh, 900_000);
    expect([images(mesh), starts(mesh), overallStatus(first(mesh)).isWell]).toEqual([[], 1, true]);
    expect(refusal(mesh, { command: 'runJob', service: 'app' })).toContain('`shoal start app`');
    start(mesh, 60_000);
    expect(starts(mesh)).toBe(1);
    runUntilTrue(mesh, 700_000, () => starts(mesh) === 2);
  });

  it('warns of a prune, and lost data is a problem', () => {
    const mesh = releaseMesh();
    deploy(mesh, withVolume(on('h2', service('db:1'))));
    expect(stop(mesh, 15_000)[0]?.result.findings).toEqual([finding('prunable-volume', /h2.* rows/)]);
    const causes = () => overallStatus(first(mesh), 'shop').troubles.map(({ cause }) => cause);
    expect(causes()).toEqual([]);
    hostOf(mesh, 2).agent?.loop.post({ kind: 'missing', names: ['rows'] });
    runFor(mesh, 2_000);
    expect(causes()).toEqual([expect.stringContaining('rows is missing on h2')]);
    cutPower(hostOf(mesh, 2));
    runFor(mesh, 30_000);
    expect(causes()).toEqual(['rows is on h2, which is gone']);
  });
});

describe('the rollback of a stack', () => {
  it('takes dependants back first', () => {
    const mesh = releaseMesh();
    deploy(mesh, ...chain());
    deploy(mesh, ...chain('2'));
    expect(rollBack(mesh, 0).returns.map(({ service: name }) => name)).toEqual(['web', 'app', 'db']);
    const back = () =>
      images(mesh)
        .filter((one) => one.endsWith(':1'))
        .join(' ');
    expect(watch(mesh, 60_000, back).filter(Boolean)).toEqual(['web:1', 'web:1 app:1', 'web:1 app:1 db:1']);
    expect(images(mesh)).toEqual(['web:1', 'app:1', 'db:1']);
    expect(rollBack(mesh).returns).toEqual([]);
  });

  it('keeps jobs, replicas, added services and later changes, and names them', () => {
    const mesh = releaseMesh();
    deploy(mesh, service('migrate:ok-1'), service('app:1', 1, AFTER_MIGRATION), service('db:1'));
    deploy(
      mesh,
      service('migrate:ok-2'),
      service('app:2', 2, AFTER_MIGRATION),
      service('db:2'),
      service('web:1'),
    );
    give(mesh, { command: 'update', service: 'db', change: { image: 'db:3' } }, 30_000);
    const before = starts(mesh);
    expect(rollBack(mesh).stays.map(({ service: name, why }) => `${name}: ${why}`)).toEqual([
      'db: it was changed again after this deploy',
      'migrate: a job keeps its version, so that it does not run again',
      'web: its containers have no previous version',
      'app: this change is not rolled back: replicas 1 -> 2',
    ]);
    expect([images(mesh), starts(mesh) - before]).toEqual([['web:1', 'app:1', 'app:1', 'db:3'], 2]);
  });

  it.each(['pause', 'rollback'] as const)(
    'reaches the worker after a failed deploy and its repeat, with %s',
    (FailureAction) => {
      const mesh = releaseMesh();
      const release = (web: string, app: string) => [
        { ...service(web), UpdateConfig: { FailureAction } },
        service(app),
      ];
      deploy(mesh, ...release('web:1', 'app:1'));
      for (const _ of [1, 2]) deploy(mesh, ...release('web:fail-1', 'app:2'));
      expect(imagesOf(mesh, 'app')).toEqual(['app:2']);
      const { stays } = rollBack(mesh);
      expect(images(mesh)).toEqual(['web:1', 'app:1']);
      expect([stays, overallStatus(first(mesh)).troubles]).toEqual([[], []]);
    },
  );

  it('runs no migration again, also none that nobody waits for, or that follows its database', () => {
    const mesh = releaseMesh();
    for (const version of [1, 2])
      deploy(
        mesh,
        service(`db:${version}`),
        service(`migrate:ok-${version}`, 1, 'db:service_started:restart'),
      );
    const before = starts(mesh);
    expect(rollBack(mesh).stays).toMatchObject([{ service: 'migrate' }]);
    expect([images(mesh), starts(mesh) - before]).toEqual([['db:1'], 1]);
  });

  it('takes a crashed server without restarts for no migration, if the agent checks it', () => {
    const mesh = releaseMesh();
    for (const Image of ['app:1', 'app:fail-1'])
      deploy(mesh, {
        ...service(Image),
        TaskTemplate: {
          ContainerSpec: { Image, Labels: { [HTTP_CHECK_LABEL]: '80/health' } },
          RestartPolicy: { Condition: 'none' },
        },
      });
    expect([rollBack(mesh).stays, imagesOf(mesh, 'app')]).toEqual([[], ['app:1']]);
  });

  it('takes back only the last of two deploys of one file whose tags have moved', () => {
    const mesh = releaseMesh();
    const found = (letter: string) => ({ digest: `sha256:${letter.repeat(64)}` });
    for (const [db, app] of ['aa', 'ba', 'bb']) {
      const tags = { 'db:1': found(db!), 'app:1': found(app!) };
      give(
        mesh,
        { command: 'deploy', stack: 'shop', services: [service('db:1'), service('app:1')], tags },
        30_000,
      );
    }
    expect(rollBack(mesh).returns).toMatchObject([{ service: 'app' }]);
  });

  it('ends the failure of a migration, and the former release starts without it', () => {
    const mesh = releaseMesh();
    deploy(mesh, service('migrate:ok-1'), service('app:1', 1, AFTER_MIGRATION));
    deploy(mesh, service('migrate:fail-1'), service('app:2', 1, AFTER_MIGRATION));
    expect(rollBack(mesh).returns).toMatchObject([{ service: 'app', to: 1, keepsContainers: true }]);
    expect(overallStatus(first(mesh)).troubles).toEqual([]);
    expect([images(mesh), infoOf(mesh, 'app')?.update]).toEqual([['app:1'], null]);
    stop(mesh, 15_000);
    start(mesh, 15_000);
    expect(images(mesh)).toEqual(['app:1']);
  });

  it('asks before a service with data gets another image, and refuses a plan that is outdated', () => {
    const mesh = releaseMesh();
    for (const image of ['db:1', 'db:2']) deploy(mesh, withVolume(service(image)));
    const rollback = { command: 'rollbackStack', stack: 'shop' } as const;
    expect(refusal(mesh, rollback)).toContain('db would get a different image');
    expect(refusal(mesh, { ...rollback, force: true, deploy: 1 })).toContain(
      'deployed again in the meantime',
    );
    give(mesh, { ...rollback, force: true, deploy: 2 }, 30_000);
    expect(images(mesh)).toEqual(['db:1']);
  });
});

it('a stack has its changing deploys and its file, until it is removed', () => {
  const mesh = releaseMesh();
  const store = (text: string) =>
    give<{ notes: string[] }>(mesh, { command: 'storeStackFile', stack: 'shop', text }, 3_000);
  const seen = () => stateOf(hostOf(mesh, 2));
  for (const image of ['app:1', 'app:1', 'app:2']) deploy(mesh, service(image), service('db:1'));
  expect(stackHistory(seen(), 'shop').map(({ services }) => services.length)).toEqual([1, 2]);
  store('file');
  stop(mesh, 3_000);
  expect(stackComposeFile(seen(), 'shop')).toMatchObject({ text: 'file', changed: [] });
  give(mesh, { command: 'scale', service: 'app', replicas: 2 }, 3_000);
  give(mesh, { command: 'removeServices', services: ['db'] }, 3_000);
  expect(stackComposeFile(seen(), 'shop').changed).toEqual(['app', 'db']);
  expect([store('x'.repeat(70_000)).notes.length, stackComposeFile(seen(), 'shop').text]).toEqual([1, null]);
  store('file');
  give(mesh, { command: 'removeStack', stack: 'shop' }, 3_000);
  expect([stackHistory(seen(), 'shop'), stackComposeFile(seen(), 'shop').text]).toEqual([[], null]);
});

describe('the file of a stack after a rollback', () => {
  function deployFile(mesh: Mesh, text: string, ...services: ServiceSpec[]): void {
    give(mesh, { command: 'deploy', stack: 'shop', services });
    give(mesh, { command: 'storeStackFile', stack: 'shop', text }, 60_000);
  }
  const fileOf = (mesh: Mesh) => stackComposeFile(stateOf(hostOf(mesh, 2)), 'shop');

  it('is the previous one, also after several tries and a second rollback', () => {
    const mesh = releaseMesh();
    deployFile(mesh, 'good', ...chain('1'));
    for (const version of ['2', '3']) {
      for (const text of ['bad', 'bad again']) deployFile(mesh, text, ...chain(version));
      rollBack(mesh);
      rollBack(mesh);
      expect(fileOf(mesh)).toMatchObject({ text: 'good', changed: [] });
    }
  });

  it('names the services that the rollback has left', () => {
    const mesh = releaseMesh();
    deployFile(mesh, 'good', service('app:1'), service('migrate:ok-1'), service('web:1'));
    deployFile(mesh, 'bad', service('app:2'), service('migrate:ok-2'), service('web:2', 2), service('db:1'));
    rollBack(mesh);
    expect(fileOf(mesh)).toMatchObject({ text: 'good', changed: ['db', 'migrate', 'web'] });
  });

  it('stays if the deploy has stored none', () => {
    const mesh = releaseMesh();
    for (const image of ['app:1', 'app:2']) deployFile(mesh, image, service(image));
    deploy(mesh, service('app:3'));
    rollBack(mesh);
    expect(fileOf(mesh).text).toBe('app:2');
  });

  it('stays, and names the changes, if two files are too large to keep', () => {
    const mesh = releaseMesh();
    for (const tag of ['1', '2']) deployFile(mesh, tag.repeat(40_000), service(`app:${tag}`));
    rollBack(mesh);
    expect([fileOf(mesh).text?.[0], fileOf(mesh).changed]).toEqual(['2', ['app']]);
  });
});

it('a host keeps five ended containers of a slot, but none of a version that has left the history', () => {
  const mesh = releaseMesh(2);
  const ended = () =>
    [...hostOf(mesh, 1).engine.containers.values()]
      .filter(({ seen }) => seen.state === 'exited')
      .map(({ plan }) => plan.image);
  const release = (host: string, version: number) =>
    give(
      mesh,
      { command: 'deploy', stack: 'shop', services: [on(host, service(`app:${version}`))], monitorMs: 0 },
      10_000,
    );
  for (let version = 1; version <= 7; version++) release('h1', version);
  expect(ended()).toEqual(['app:2', 'app:3', 'app:4', 'app:5', 'app:6']);
  for (let version = 8; version <= 17; version++) release('h2', version);
  expect(ended()).toEqual(['app:7']);
});
