/**
 * A service without data that served before a failed release serves again without a command, and one plain
 * rollback ends at a version that worked (rules C75, C76). The oracle reads the images of the engines'
 * containers.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { stackDefinition } from '../../agent/data/backups/definition.ts';
import { desiredStateOf } from '../../agent/data/backups/desired-state.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { die, running } from '../../sim/engine/engine.ts';
import type { ImageModel } from '../../sim/engine/model.ts';
import { boot, cutPower } from '../../sim/machine/host.ts';
import { alive, commandOk, type Mesh, runFor, runUntilTrue, stateOf } from '../../sim/mesh/mesh.ts';
import { imagesOf, infoOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { draw, SEEDS } from './projects.ts';

const FAULTS: Record<string, Partial<ImageModel>> = {
  exits: { exitMs: 300, exitCode: 1 },
  crashes: { exitMs: 8_000, exitCode: 1 },
  refused: { refusal: 'no such program' },
};
const image = (name: string) => FAULTS[name.split(/[:.]/)[1]!] ?? {};
const PAUSES = { UpdateConfig: { FailureAction: 'pause' } } as const;
const operator = (mesh: Mesh) => alive(mesh)[0]!;
const count = (mesh: Mesh, name: string) => imagesOf(mesh, 'app').filter((one) => one === name).length;

function deploy(mesh: Mesh, spec: ServiceSpec, waitMs = 30_000): void {
  release(mesh, operator(mesh), [spec], undefined, 'shop');
  runFor(mesh, waitMs);
}

function setSecret(mesh: Mesh, text: string) {
  const file = {
    kind: 'secret' as const,
    name: 'key',
    bytes: new TextEncoder().encode(text),
    isFolder: false,
  };
  return commandOk(mesh, operator(mesh), { command: 'setFile', file, stack: null });
}

function withSecret(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.ContainerSpec['Secrets'] = [{ File: { Name: 'key' }, SecretName: 'key' }];
  return spec;
}

function crash(mesh: Mesh): void {
  for (const { engine } of alive(mesh)) for (const one of running(engine)) die(engine, one.name, 1);
}

function reboot(mesh: Mesh): void {
  const hosts = alive(mesh);
  for (const host of hosts) cutPower(host);
  runFor(mesh, 2_000);
  for (const host of hosts) boot(host);
}

const rollBack = (mesh: Mesh) => commandOk(mesh, operator(mesh), { command: 'rollback', service: 'app' });

const EVENTS = ['crash', 'reboot', 'loss', 'drain', 'scale', 'secret', 'release'] as const;
const story = fc.record({
  hosts: fc.constantFrom(1, 3, 3),
  replicas: fc.integer({ min: 1, max: 2 }),
  earlier: fc.subarray(['app:good.0', 'app:exits.0']),
  faults: fc.shuffledSubarray(Object.keys(FAULTS), { minLength: 2 }),
  events: fc.shuffledSubarray([...EVENTS], { minLength: 6 }),
});

const CASES = SEEDS.flatMap((seed) => [undefined, PAUSES.UpdateConfig].map((one) => [seed, one] as const));

it.each(CASES)('the last version that worked keeps serving, with seed %i and %j', async (seed, policy) => {
  const drawn = await draw(story, seed);
  const mesh = releaseMesh(drawn.hosts, { image, seed });
  let { replicas } = drawn;
  const ship = (name: string) =>
    deploy(mesh, withSecret({ ...service(name, replicas), UpdateConfig: policy }));
  const busyHost = () => alive(mesh).find((host) => count({ ...mesh, hosts: [host] }, 'app:good') > 0)!;
  const acts = {
    crash,
    reboot,
    loss: () => drawn.hosts > 1 && cutPower(busyHost()),
    drain() {
      if (drawn.hosts === 1) return;
      const host = busyHost();
      commandOk(mesh, host, { command: 'setAvailability', host: host.name, availability: 'drain' });
      runUntilTrue(mesh, 120_000, () => count({ ...mesh, hosts: [host] }, 'app:good') === 0);
    },
    scale: () => commandOk(mesh, operator(mesh), { command: 'scale', service: 'app', replicas: ++replicas }),
    secret: () => setSecret(mesh, 'second'),
    release: () => ship(`app:${drawn.faults[1]}`),
  };
  setSecret(mesh, 'first');
  for (const name of [...drawn.earlier, 'app:good', `app:${drawn.faults[0]}`]) ship(name);
  for (const event of drawn.events) {
    const about = JSON.stringify({ event, ...drawn });
    acts[event](mesh);
    runFor(mesh, event === 'loss' || event === 'reboot' ? 120_000 : 30_000);
    expect(count(mesh, 'app:good'), about).toBe(replicas);
    expect(infoOf(mesh, 'app')?.update, about).toBe(policy ? 'paused' : null);
    const state = stateOf(operator(mesh));
    for (const { services } of [stackDefinition(state, 'shop'), desiredStateOf(state, false)])
      expect(services[0]?.spec.TaskTemplate.ContainerSpec.Image, about).toBe('app:good');
  }
  if (seed % 2 === 0 || !policy) rollBack(mesh);
  else commandOk(mesh, operator(mesh), { command: 'rollbackStack', stack: 'shop' });
  runFor(mesh, 40_000);
  expect(imagesOf(mesh, 'app')).toEqual(Array(replicas).fill('app:good'));
  expect(infoOf(mesh, 'app'), JSON.stringify(drawn)).toMatchObject({ image: 'app:good', update: null });
});

it('a version that was undone does not return when it recovers, also after a reboot', () => {
  let isBroken = true;
  const mesh = releaseMesh(1, { image: (name) => (isBroken ? image(name) : {}) });
  for (const name of ['app:good', 'app:exits']) deploy(mesh, service(name, 2));
  reboot(mesh);
  runUntilTrue(mesh, 60_000, () => count(mesh, 'app:good') === 2);
  isBroken = false;
  runFor(mesh, 120_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:good', 'app:good']);
});

it.each(['app:exits', 'app:refused'])(
  'a task that stopped first for %s returns, and never runs beside it',
  (name) => {
    const mesh = releaseMesh(2, { image });
    const UpdateConfig = { Order: 'stop-first' as const };
    deploy(mesh, { ...service('app:good'), UpdateConfig });
    deploy(mesh, { ...service(name), UpdateConfig }, 0);
    for (let ms = 0; ms < 120_000; ms += 200) {
      runFor(mesh, 200);
      expect(imagesOf(mesh, 'app').length).toBeLessThan(2);
      if (ms > 60_000) expect(imagesOf(mesh, 'app')).toEqual(['app:good']);
    }
  },
);

it('the history keeps the version that worked, and a second rollback undoes the first', () => {
  const mesh = releaseMesh(1, { image });
  setSecret(mesh, 'first');
  deploy(mesh, withSecret({ ...service('app:good'), ...PAUSES }));
  for (let at = 1; at <= 11; at++)
    deploy(mesh, withSecret({ ...service(`app:exits.${at}`), ...PAUSES }), 5_000);
  setSecret(mesh, 'second');
  runFor(mesh, 5_000);
  expect(rollBack(mesh).result).toMatchObject({
    data: { changes: ['image app:exits.11 -> app:good'], notes: [] },
  });
  runFor(mesh, 10_000);
  expect(infoOf(mesh, 'app')?.image).toBe('app:good');
  rollBack(mesh);
  expect(infoOf(mesh, 'app')?.image).toBe('app:exits.11');
});

it('neither a reboot nor a rollback skips a version that has written the data', () => {
  const mesh = releaseMesh(1, {
    image: (name) => (name.includes('slow') ? { healthyMs: null } : image(name)),
  });
  for (const name of ['app:good', 'app:slow.1', 'app:slow.2']) {
    const spec = service(name);
    spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
    deploy(mesh, spec, 200_000);
  }
  reboot(mesh);
  runFor(mesh, 30_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:slow.2']);
  rollBack(mesh);
  expect(infoOf(mesh, 'app')?.image).toBe('app:slow.1');
});

it.each([
  ['app:exits', false, 'app:good'],
  ['app:exits', true, 'app:good'],
  ['app:slow', true, 'app:slow'],
])('after %s (volume: %s), a stop and a start lead to %s', (failed, hasVolume, started) => {
  const mesh = releaseMesh(1, { image: (name) => (name === 'app:slow' ? { healthyMs: null } : image(name)) });
  for (const spec of [service('app:good'), service(failed)]) {
    if (hasVolume)
      spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
    deploy(mesh, spec, 200_000);
  }
  commandOk(mesh, operator(mesh), { command: 'stop', names: ['app'] });
  runFor(mesh, 20_000);
  commandOk(mesh, operator(mesh), { command: 'start', names: ['app'] });
  runFor(mesh, 60_000);
  expect(imagesOf(mesh, 'app')).toEqual([started]);
});

it('a version stays failed when its service is stopped', () => {
  const mesh = releaseMesh(1, { image });
  for (const name of ['app:good', 'app:exits.1']) deploy(mesh, { ...service(name), ...PAUSES });
  commandOk(mesh, operator(mesh), { command: 'stop', names: ['app'] });
  runFor(mesh, 90_000);
  deploy(mesh, service('app:exits.2'));
  rollBack(mesh);
  expect(infoOf(mesh, 'app')?.image).toBe('app:good');
});

it.each(SEEDS)('the version that worked is placed by its own constraints, with seed %i', (seed) => {
  const mesh = releaseMesh(3, { image, seed });
  const { name: odd } = mesh.hosts[seed % 3]!;
  const ship = (name: string, constraint: string): void => {
    const spec = { ...service(name), ...PAUSES };
    spec.TaskTemplate.Placement = { Constraints: [constraint] };
    deploy(mesh, spec);
  };
  const serving = () => alive(mesh).filter((host) => count({ ...mesh, hosts: [host] }, 'app:good') > 0);
  ship('app:good', `node.hostname!=${odd}`);
  ship('app:exits', `node.hostname==${odd}`);
  cutPower(serving()[0]!);
  runFor(mesh, 120_000);
  const suitable = alive(mesh).filter(({ name }) => name !== odd);
  expect(serving().map(({ name }) => name)).toEqual(suitable.map(({ name }) => name));
});
