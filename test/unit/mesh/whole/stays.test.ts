/** Which releases stay when their deploy fails, and which go back (rule C92). */

import { describe, expect, it } from 'vitest';
import { isStateful } from '../../../../protocol/auction/slots/rollout-rows.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { isOpen } from '../../../../protocol/model/services/releases/record.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { die, running } from '../../../../sim/engine/engine.ts';
import type { ImageModel } from '../../../../sim/engine/model.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { command, heal, type Mesh, runFor, runUntilTrue, split, stateOf } from '../../../../sim/mesh/mesh.ts';
import { fill } from '../auction/volumes/written.ts';
import { releaseMesh } from '../releases.ts';
import { begin, containersOf, deployFile, MIGRATED, order, reboot, service, servicesIn } from './stack.ts';

const CRASH = { exitMs: 200, exitCode: 1 };

/** A service crashes if the tag of its image begins with `bad`, or while its image is in `broken`. */
function started(services: ServiceSpec[], broken = new Set<string>()): Mesh {
  function image(name: string): Partial<ImageModel> {
    if (name.startsWith('migrate')) return { exitMs: 2_000, exitCode: 0 };
    if (name.includes(':late')) return { exitMs: 8_000, exitCode: 1 };
    if (name.includes(':store')) return { volumes: ['/store'] };
    if (name.includes(':cache')) return { volumes: ['/var/cache/app'] };
    if (name.includes(':slow')) return { healthyMs: 400_000 };
    return name.includes(':bad') || broken.has(name) ? CRASH : {};
  }
  const mesh = releaseMesh(2, { image });
  ship(mesh, services);
  return mesh;
}

/** Returns true if the command exits with 0. */
function ship(mesh: Mesh, services: ServiceSpec[]): boolean {
  const isGood = deployFile(mesh, services);
  runFor(mesh, 90_000);
  return isGood;
}

function app(name: string, image: string, more: Partial<ServiceSpec> = {}, container = {}): ServiceSpec {
  const spec = service(image, undefined, { Name: `s_${name}`, ...more });
  Object.assign(spec.TaskTemplate.ContainerSpec, container);
  return spec;
}

const action = (FailureAction: 'pause' | 'continue') => ({ UpdateConfig: { FailureAction } });
const DATA = { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] };

const containersNamed = (mesh: Mesh, name: string) =>
  containersOf(mesh).filter(({ seen }) => seen.name.startsWith(`s_${name}.`));
const runs = (mesh: Mesh, name: string): string[] =>
  containersNamed(mesh, name).map(({ plan }) => plan.image);
const wanted = (mesh: Mesh, name: string) =>
  servicesIn(mesh).find((one) => one.name === `s_${name}`)?.spec.TaskTemplate.ContainerSpec.Image;
const isAnyOpen = (mesh: Mesh): boolean => servicesIn(mesh).some(({ releases }) => releases.some(isOpen));

function crashAll(mesh: Mesh): void {
  for (const { engine } of mesh.hosts) for (const { name } of running(engine)) die(engine, name, 1);
}

it("a service that has crashed for a long time, and shares the app's image, undoes nothing", () => {
  const file = (tag: string) => [app('web', `app:${tag}`), app('cron', `app:${tag}`, {}, { Args: ['cron'] })];
  const mesh = started(file('1'));
  // Its containers end as soon as they run, whatever their image.
  function runCrashing(seconds: number): void {
    for (let half = 0; half < seconds * 2; half++) {
      for (const { engine } of mesh.hosts)
        for (const { name } of running(engine)) if (name.startsWith('s_cron')) die(engine, name, 1);
      runFor(mesh, 500);
    }
  }
  runCrashing(1_200);
  for (const tag of ['2', '3']) {
    begin(mesh, file(tag));
    runCrashing(200);
    expect([runs(mesh, 'web'), wanted(mesh, 'cron'), isAnyOpen(mesh)]).toEqual([
      [`app:${tag}`],
      `app:${tag}`,
      false,
    ]);
  }
});

it('a fix during an outage that fails too stays, and keeps trying', () => {
  const broken = new Set<string>();
  const mesh = started([service('web:1')], broken);
  broken.add('web:1').add('web:2');
  crashAll(mesh);
  runFor(mesh, 120_000);
  expect(ship(mesh, [service('web:2')])).toBe(false);
  expect(wanted(mesh, 'web')).toBe('web:2');
  broken.delete('web:2');
  runFor(mesh, 400_000);
  expect(runs(mesh, 'web')).toEqual(['web:2']);
});

it.each([
  ['without data', {}, false],
  ['with data', DATA, false],
  ['with data, and stopped', DATA, true],
])('a release that was undone can be repeated once the cause is gone: %s', (_, more, stops) => {
  const broken = new Set(['web:2']);
  const mesh = started([app('web', 'web:1', {}, more)], broken);
  expect(ship(mesh, [app('web', 'web:2', {}, more)])).toBe(false);
  broken.clear();
  if (stops) order(mesh, { command: 'stop', names: ['s_web'] });
  runFor(mesh, 10_000);
  expect(ship(mesh, [app('web', 'web:2', {}, more)])).toBe(true);
  expect(runs(mesh, 'web')).toEqual(['web:2']);
});

it('a slow starter is undone, and the message names `start_period`', () => {
  const mesh = started([service('web:1')]);
  expect(ship(mesh, [app('web', 'web:slow', {}, { Healthcheck: { Test: ['CMD', 'true'] } })])).toBe(false);
  expect(runs(mesh, 'web')).toEqual(['web:1']);
  expect(listProblems(stateOf(mesh.hosts[0]!))).toMatchObject([
    { kind: 'rolled-back', cause: expect.stringContaining('start_period') },
  ]);
});

it('after a migration, the app keeps its new release if another service fails', () => {
  const file = (tag: string, worker = tag) => [
    service(`migrate:${tag}`),
    app('web', `app:${tag}`, MIGRATED),
    app('worker', `app:${worker}`, MIGRATED),
  ];
  const mesh = started(file('1'));
  expect(ship(mesh, file('2', 'bad'))).toBe(false);
  reboot(mesh);
  expect([runs(mesh, 'web'), runs(mesh, 'worker'), wanted(mesh, 'migrate')]).toEqual([
    ['app:2'],
    ['app:1'],
    'migrate:2',
  ]);
});

it.each([
  ['goes back by default', {}, 'FORMAT=1'],
  ['stays with `pause`', action('pause'), 'FORMAT=2'],
])('a variable that converts the files %s if another service fails', (_, more, last) => {
  const db = (format: number) => app('db', 'db:1', more, { ...DATA, Env: [`FORMAT=${format}`] });
  const mesh = started([db(1), service('web:1')]);
  expect(ship(mesh, [db(2), service('web:late')])).toBe(false);
  expect(runs(mesh, 'web')).toEqual(['web:1']);
  expect(JSON.stringify(containersNamed(mesh, 'db').map(({ plan }) => plan)).match(/FORMAT=\d/g)).toEqual([
    last,
  ]);
});

it.each([
  ['undoes the deploy', {}, 'app:1'],
  ['undoes nothing with `continue`', action('continue'), 'app:2'],
])('one flaky service %s', (_, more, last) => {
  const file = (tag: string, flaky = tag) => [
    app('web', `app:${tag}`),
    app('api', `app:${tag}`),
    app('flaky', `app:${flaky}`, more),
  ];
  const mesh = started(file('1'));
  ship(mesh, file('2', 'late'));
  runUntilTrue(mesh, 600_000, () => !isAnyOpen(mesh));
  expect([runs(mesh, 'web'), runs(mesh, 'api')]).toEqual([[last], [last]]);
  expect(wanted(mesh, 'flaky')).toBe(last === 'app:1' ? 'app:1' : 'app:late');
});

it('another app of the stack keeps its new image, since it may have migrated its own schema', () => {
  const mesh = started([service('wiki:1'), service('web:1')]);
  expect(ship(mesh, [service('wiki:2'), service('web:late')])).toBe(false);
  expect([runs(mesh, 'wiki'), runs(mesh, 'web')]).toEqual([['wiki:2'], ['web:1']]);
});

it('after a failed `secret set`, only the service that fails returns to the old value', () => {
  const broken = new Set<string>();
  const mesh = started([service('web:1')], broken);
  const set = (text: string) => {
    const file = {
      kind: 'secret',
      name: 'key',
      bytes: new TextEncoder().encode(text),
      isFolder: false,
    } as const;
    order(mesh, { command: 'setFile', file, stack: null });
    runFor(mesh, 90_000);
  };
  const values = (name: string) => containersNamed(mesh, name).map(({ plan }) => plan.files?.[0]?.version);
  const Secrets = [{ File: { Name: 'key' }, SecretName: 'key' }];
  set('first');
  ship(mesh, [app('web', 'app:1', {}, { Secrets }), app('api', 'app:2', {}, { Secrets })]);
  const first = values('web');
  broken.add('app:1');
  set('second');
  broken.clear();
  const second = values('api');
  expect(second).not.toEqual(first);
  reboot(mesh);
  expect([values('web'), values('api')]).toEqual([first, second]);
});

describe('a new image on data', () => {
  const db = (tag: string) => app('db', `db:${tag}`, {}, DATA);

  it('stays if another service fails', () => {
    const mesh = started([db('1'), service('web:1')]);
    expect(ship(mesh, [db('2'), service('web:bad')])).toBe(false);
    expect([runs(mesh, 'db'), runs(mesh, 'web')]).toEqual([['db:2'], ['web:1']]);
  });

  it.each([{}, { Mode: { Global: {} } }])('in a volume that the image declares stays too (%j)', (more) => {
    const file = (tag: string, web = tag) => [app('db', `app:store${tag}`, more), app('web', `app:${web}`)];
    const mesh = started(file('1'));
    fill(mesh);
    const held = servicesIn(mesh).find(({ name }) => name === 's_db')!;
    expect.soft(isStateful(stateOf(mesh.hosts[0]!), held)).toBe(true);
    expect(ship(mesh, file('2', 'late'))).toBe(false);
    expect([wanted(mesh, 'db'), wanted(mesh, 'web')]).toEqual(['app:store2', 'app:1']);
  });

  it.each([
    ['store', 'nothing'],
    ['cache', 'files'],
  ] as const)('does not hold a global service whose %s has %s', (tag, holds) => {
    const file = (n: string, web = n) => [
      app('logs', `logs:${tag}${n}`, { Mode: { Global: {} } }),
      app('web', `logs:${web}`),
    ];
    const mesh = started(file('1'));
    fill(mesh, { holds });
    for (const { engine } of mesh.hosts) {
      const add = engine.containers.set.bind(engine.containers);
      engine.containers.set = (name, container) => {
        for (const one of container.seen.unnamed ?? []) Object.assign(one, { holds });
        return add(name, container);
      };
    }
    const held = servicesIn(mesh).find(({ name }) => name === 's_logs')!;
    expect(isStateful(stateOf(mesh.hosts[0]!), held)).toBe(false);
    expect(ship(mesh, file('2', 'late'))).toBe(false);
    expect(runs(mesh, 'logs')).toEqual([`logs:${tag}1`, `logs:${tag}1`]);
  });

  const ACCIDENTS = [0, 2, 5, 10, 20, 50, 100, 200, 500].flatMap(
    (ms) =>
      [
        [ms, false],
        [ms, true],
      ] as const,
  );

  it.each(ACCIDENTS)(
    'is never followed by the old one after a partition at %i ms (power cut: %s)',
    (ms, isCut) => {
      const mesh = started([db('1')]);
      const home = mesh.hosts.find(({ engine }) => engine.volumes.has('data'))!;
      const judge = mesh.hosts.find((host) => host !== home)!;
      command(mesh, judge, { command: 'deploy', stack: 's', services: [db('2')] });
      runFor(mesh, ms);
      split(mesh, [home], [judge]);
      const seen = ['db:1'];
      function watch(seconds: number, until = () => false): void {
        for (let look = 0; look < seconds * 5 && !until(); look++) {
          runFor(mesh, 200);
          seen.push(...runs(mesh, 'db').filter((one) => one !== seen.at(-1)));
        }
      }
      watch(120, () => seen.includes('db:2'));
      watch(5);
      if (isCut) cutPower(home);
      watch(400);
      heal(mesh);
      if (isCut) boot(home);
      watch(120);
      expect([['db:1'], ['db:1', 'db:2']]).toContainEqual(seen);
      expect(runs(mesh, 'db')).toEqual([seen.at(-1)]);
    },
  );
});

it('a restore that fails stays, and no later undo leads past it', () => {
  const mesh = started([service('web:2')]);
  begin(mesh, [service('web:bad.1')], { exact: true });
  runFor(mesh, 90_000);
  expect([wanted(mesh, 'web'), isAnyOpen(mesh)]).toEqual(['web:bad.1', false]);
  expect(ship(mesh, [service('web:bad.3')])).toBe(false);
  reboot(mesh);
  expect(wanted(mesh, 'web')).not.toBe('web:2');
  expect(runs(mesh, 'web')).not.toContain('web:2');
});

it('a restore fails an open deploy, whose undo does not take the restored release away', () => {
  const mesh = started([app('web', 'app:2'), app('api', 'app:2')]);
  begin(mesh, [app('web', 'app:3'), app('api', 'app:3')]);
  runFor(mesh, 3_000);
  begin(mesh, [app('web', 'app:1')], { exact: true, prune: false });
  runFor(mesh, 90_000);
  expect([runs(mesh, 'web'), runs(mesh, 'api'), isAnyOpen(mesh)]).toEqual([['app:1'], ['app:2'], false]);
});

it('another host undoes a failed deploy whose host stays lost', () => {
  const mesh = started([app('web', 'web:1')]);
  const taker = mesh.hosts[1]!;
  begin(mesh, [app('web', 'web:late')], { host: taker });
  runFor(mesh, 1_000);
  cutPower(taker);
  runFor(mesh, 120_000);
  expect([wanted(mesh, 'web'), runs(mesh, 'web'), isAnyOpen(mesh)]).toEqual(['web:1', ['web:1'], false]);
});
