/**
 * Commands go by the mounts of the version that runs, and none switches a service away from its data without
 * saying so first (rule D20).
 */

import { expect, it } from 'vitest';
import { stackDefinition } from '../../agent/data/backups/definition.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL, DEPENDS_ON_LABEL, STANDBY_LABEL } from '../../protocol/base/formats/labels.ts';
import type { Command } from '../../protocol/base/input.ts';
import { checkVolumeMove } from '../../protocol/control/commands/volumes/move.ts';
import { checkChange } from '../../protocol/control/guards/index.ts';
import { volumeSources } from '../../protocol/model/volumes/of-slot.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import { volumeInfo } from '../../protocol/views/queries/volumes.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { ofKind, told } from '../unit/mesh/findings.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { containersOf, deployFile, order, reboot, service, servicesIn } from '../unit/mesh/whole/stack.ts';
import { SEEDS } from './projects.ts';
import {
  CASES,
  CONFIRMED,
  db,
  deploy,
  deployConfirmed,
  failedSwitch,
  homeOf,
  image,
  mountedIn,
  PAUSES,
  said,
} from './switches.ts';

it.each(CASES)('after a switch that %s, a deploy needs a stop first, with seed %i', async (fault, seed) => {
  const { mesh, file, old, next, rollsBack, about } = await failedSwitch(fault, seed);
  if (rollsBack && fault !== 'migration') said(mesh, { command: 'rollback', service: 's_db', to: 1 });
  const answer = deploy(mesh, file('mended', next));
  expect(mountedIn(mesh), about).toEqual([old]);
  expect(answer, about).toMatch(ofKind('other-folder', next, old, '`shoal stop s_db`'));
  said(mesh, { command: 'stop', names: ['s_db'] });
  const starts = () =>
    mesh.hosts.flatMap(({ engine }) => engine.started).filter(({ name }) => name.startsWith('s_db'));
  const before = starts().length;
  expect(deploy(mesh, file('mended', next)), about).toMatch(ofKind('swapped-volume', next, old));
  // The old version must not get a turn, in which it would write again.
  expect(starts().length, about).toBe(before + 1);
  expect(mountedIn(mesh), about).toEqual([next]);
});

it.each(CASES)('after a switch that %s, the data stays in use, with seed %i', async (fault, seed) => {
  const { mesh, file, old, next, about } = await failedSwitch(fault, seed);
  const home = homeOf(mesh, old);
  const saved = stackDefinition(stateOf(home), 's').services.find(({ name }) => name === 's_db')!;
  expect.soft(saved.spec.TaskTemplate.ContainerSpec, about).toMatchObject({
    Image: 'db:good',
    Mounts: [{ Source: old }],
  });
  const isPending = servicesIn(mesh).some(({ spec }) => volumeSources(spec).includes(next));
  if (isPending)
    expect.soft(JSON.stringify(overallStatus(stateOf(home))), about).toContain(`still in ${old}`);
  for (const volume of isPending ? [old, next] : []) {
    const from = homeOf(mesh, volume);
    const to = mesh.hosts.find((host) => host !== from)!;
    expect.soft(told(checkVolumeMove(stateOf(from), volume, to.id)), about).toContain(`version needs ${old}`);
  }
  expect.soft(deploy(mesh, file('mended', 'empty')), about).toMatch(ofKind('other-folder', old, 'empty'));
  expect.soft(deploy(mesh, file('good', old)), about).not.toMatch(/other-folder|swapped-volume/);
  expect(mountedIn(mesh), about).toEqual([old]);
});

it('a failed switch blocks no scaling or stop, but each command that tries the update again', () => {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [db('good', 'old')]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  deploy(mesh, [db('crashes', 'new', PAUSES)]);
  expect(deploy(mesh, [db('crashes', 'new', PAUSES)])).toMatch(ofKind('other-folder', 'new', 'old'));
  expect(said(mesh, { command: 'update', service: 's_db', change: { image: 'db:mended' } })).toMatch(
    /other-folder/,
  );
  expect(mountedIn(mesh)).toEqual(['old']);
  order(mesh, { command: 'scale', service: 's_db', replicas: 0 });
  runFor(mesh, 10_000);
  deploy(mesh, [db('mended', 'new', { Mode: { Replicated: { Replicas: 1 } } })]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it('the copy of an undone switch stays refused after other releases, and after a stop and a start', () => {
  const { mesh } = failedWith('crashes', () => ({}));
  const between: Command[] = [
    { command: 'update', service: 's_db', change: { image: 'db:mended' } },
    { command: 'deploy', stack: 's', services: [db('good', 'old')] },
    { command: 'rollback', service: 's_db' },
    { command: 'start', names: ['s_db'] },
  ];
  for (const wanted of between) {
    if (wanted.command === 'start') said(mesh, { command: 'stop', names: ['s_db'] });
    said(mesh, wanted);
    expect(deploy(mesh, [db('mended', 'new')]), wanted.command).toMatch(ofKind('other-folder', 'new', 'old'));
    expect(mountedIn(mesh), wanted.command).toEqual(['old']);
  }
});

it('a switch whose new task runs, but is not healthy, is mended without a stop', () => {
  const mesh = releaseMesh(1, { image });
  deploy(mesh, [db('good', 'old')]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  const sick = db('sick', 'new');
  sick.TaskTemplate.ContainerSpec['Healthcheck'] = { Test: ['CMD', 'true'] };
  deploy(mesh, [sick]);
  runFor(mesh, 300_000);
  expect(mountedIn(mesh)).toEqual(['new']);
  expect(deploy(mesh, [db('mended', 'new')])).not.toMatch(/other-folder|swapped-volume/);
});

it('a failed release that only adds a volume is mended without a stop', () => {
  const mesh = releaseMesh(2, { image });
  function withUploads(tag: string): ServiceSpec {
    const spec = db(tag, 'old');
    const { ContainerSpec } = spec.TaskTemplate;
    ContainerSpec.Mounts = [ContainerSpec.Mounts, { Type: 'volume', Source: 'up', Target: '/up' }].flat();
    return spec;
  }
  for (const spec of [db('good', 'old'), withUploads('crashes'), withUploads('mended')]) deploy(mesh, [spec]);
  expect(mountedIn(mesh)).toEqual(['old', 'up']);
});

function push(mesh: Mesh, name: string): void {
  for (const { engine } of mesh.hosts)
    engine.world = { ...engine.world, image: (one) => (one === name ? {} : image(one)) };
  runFor(mesh, 330_000);
}

it.each(SEEDS.flatMap((seed) => [seed, -seed]))(
  'a late image completes no switch, with seed %i',
  async (seed) => {
    const { mesh, file, old, next, isUndone, about } = await failedSwitch('missing', seed);
    push(mesh, 'db:missing');
    expect(mountedIn(mesh), about).toEqual([old]);
    reboot(mesh);
    expect(mountedIn(mesh), about).toEqual([old]);
    const advice = isUndone ? 'deploy again' : '`shoal update --force s_db` and `shoal start s_db`';
    expect(deploy(mesh, file('missing', next)), about).toMatch(ofKind('other-folder', advice));
    said(mesh, { command: 'stop', names: ['s_db'] });
    if (isUndone) deploy(mesh, file('missing', next));
    else forceAndStart(mesh);
    expect(mountedIn(mesh), about).toEqual([next]);
  },
);

function forceAndStart(mesh: Mesh): void {
  said(mesh, { command: 'update', service: 's_db', change: { force: true } });
  said(mesh, { command: 'start', names: ['s_db'] });
}

/** Returns a mesh in which a release has failed that replaces the volume `old` with the copy `new`. */
function failedWith(tag: string, more: (source: string) => Partial<ServiceSpec>, ...others: ServiceSpec[]) {
  const mesh = releaseMesh(2, { image });
  const file = { kind: 'secret', name: 'pw', bytes: Uint8Array.of(97), isFolder: false } as const;
  order(mesh, { command: 'setFile', file, stack: null });
  deploy(mesh, [db('good', 'old', more('old')), ...others]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  return { mesh, answer: deploy(mesh, [db(tag, 'new', more('new')), ...others]) };
}

it.each([
  [1, PAUSES, 'still in old'],
  [3, PAUSES, 'still in old'],
  [1, {}, 'has rolled it back'],
  [3, {}, 'has rolled it back'],
])('a switch of %i replicas without its image fails, and stays a problem: %j', (Replicas, policy, text) => {
  const mesh = releaseMesh(2, { image });
  const more = { ...policy, Mode: { Replicated: { Replicas } } };
  deploy(mesh, [db('good', 'old', more)]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  const before = containersOf(mesh);
  expect(deployFile(mesh, [db('missing', 'new', more)], CONFIRMED)).toBe(false);
  push(mesh, 'db:missing');
  expect(containersOf(mesh)).toEqual(before);
  expect(JSON.stringify(overallStatus(stateOf(mesh.hosts[0]!)))).toContain(text);
});

it('an update that keeps its volume, or only adds one, can be repeated once its image is there', () => {
  const mesh = releaseMesh(1, { image });
  deploy(mesh, [db('good', 'old')]);
  const spec = db('missing', 'old');
  const { ContainerSpec } = spec.TaskTemplate;
  ContainerSpec.Mounts = [ContainerSpec.Mounts, { Type: 'volume', Source: 'up', Target: '/up' }].flat();
  deploy(mesh, [spec]);
  push(mesh, 'db:missing');
  expect(mountedIn(mesh)).toEqual(['old']);
  expect(deployFile(mesh, [spec], CONFIRMED)).toBe(true);
  expect(mountedIn(mesh)).toEqual(['old', 'up']);
});

it('a switch away from a host that is lost for good completes', () => {
  const mesh = releaseMesh(2, { image });
  const [first, second] = mesh.hosts;
  second!.engine.volumes.set('old', 0);
  deploy(mesh, [db('good', 'old')]);
  first!.engine.volumes.set('new', 0);
  deployConfirmed(mesh, [db('missing', 'new')]);
  cutPower(second!);
  runFor(mesh, 60_000);
  said(mesh, { command: 'removeHost', host: second!.id, force: true });
  push(mesh, 'db:missing');
  expect(deploy(mesh, [db('missing', 'new')])).not.toMatch(/other-folder/);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it.each<Command>([
  { command: 'update', service: 's_migrate', change: { image: 'migrate:mended' } },
  { command: 'deploy', stack: 's', services: [service('migrate:mended')] },
  { command: 'removeServices', services: ['s_migrate'] },
])('$command of a failed migration completes no switch, which then needs a stop', async (wanted) => {
  const { mesh, file, old, next } = await failedSwitch('migration', 3);
  expect(said(mesh, wanted)).not.toMatch(/other-folder/);
  expect(mountedIn(mesh)).toEqual([old]);
  expect(deploy(mesh, file('mended', next))).toMatch(ofKind('other-folder', '`shoal stop s_db`'));
  expect(mountedIn(mesh)).toEqual([old]);
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, file('mended', next));
  expect(mountedIn(mesh)).toEqual([next]);
});

it('a restart after a dependency tries no failed switch again', () => {
  const Labels = { [DEPENDS_ON_LABEL]: 's_cache:service_started:restart' };
  const { mesh } = failedWith('missing', () => ({ ...PAUSES, Labels }), service('cache:1'));
  push(mesh, 'db:missing');
  expect(said(mesh, { command: 'update', service: 's_cache', change: { image: 'cache:2' } })).toBe('');
  expect(mountedIn(mesh)).toEqual(['old']);
});

it("Docker's client may scale a failed switch, but not resume it", () => {
  const state = stateOf(failedWith('missing', () => PAUSES).mesh.hosts[0]!);
  const [held] = state.services.values();
  const check = (more: Partial<ServiceSpec>) =>
    told(checkChange(state, { origin: 'docker', services: [{ held, spec: { ...held!.spec, ...more } }] }));
  expect(check({})).toMatch(ofKind('other-folder', 'new', 'old'));
  expect(check({ Mode: { Replicated: { Replicas: 0 } } })).toBe('');
});

it('the advice retries a switch whose task has gone back, which the same file does not', () => {
  const broken = { now: true };
  const mesh = releaseMesh(1, { image: (name) => (broken.now ? image(name) : {}) });
  deploy(mesh, [db('good', 'old')]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  deploy(mesh, [db('crashes', 'new', PAUSES)]);
  const advice = ['`shoal stop s_db`', '`shoal update --force s_db`', '`shoal start s_db`'];
  expect(deploy(mesh, [db('crashes', 'new', PAUSES)])).toMatch(ofKind('other-folder', ...advice));
  said(mesh, { command: 'stop', names: ['s_db'] });
  broken.now = false;
  forceAndStart(mesh);
  expect(mountedIn(mesh)).toEqual(['new']);
});

const backupOf = (volume: string) => [{ volume, to: '/mnt/backups', schedule: '0 3 * * *', password: 'pw' }];

it('a switch says that the old volume loses its standby', () => {
  const withStandby = (source: string) => ({ ...PAUSES, Labels: { [STANDBY_LABEL]: `${source}:copies=1` } });
  const { mesh, answer } = failedWith('crashes', withStandby);
  expect(answer).toMatch(ofKind('swapped-volume', 'old', 'standby', 'even if the update fails'));
  expect(JSON.stringify(overallStatus(stateOf(mesh.hosts[0]!)))).toContain('standby covers only new');
});

it('an undone switch gives the old volume its standby back', () => {
  const { mesh } = failedWith('crashes', (source) => ({ Labels: { [STANDBY_LABEL]: `${source}:copies=1` } }));
  expect(servicesIn(mesh).map(({ spec }) => spec.Labels?.[STANDBY_LABEL])).toEqual(['old:copies=1']);
});

it.each([
  [['old'], true],
  [['old', 'new'], false],
])('a switch with backups of %j says that the old one ends: %s', (saved, isSaid) => {
  const withBackup = (source: string) =>
    saved.includes(source) ? { Labels: { [BACKUP_LABEL]: JSON.stringify(backupOf(source)) } } : {};
  expect(failedWith('crashes', withBackup).answer.includes('loses its own backup')).toBe(isSaid);
});

it.each<[string, Partial<ServiceSpec>, object]>([
  ['global', { Mode: { Global: {} } }, {}],
  [
    'remote',
    {},
    {
      VolumeOptions: {
        DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=127.0.0.1', device: ':/old' } },
      },
    },
  ],
])('the old volume of a failed %s switch is listed with its service', (_, more, options) => {
  const mesh = releaseMesh(2, { image });
  const spec = db('good', 'old', more);
  Object.assign([spec.TaskTemplate.ContainerSpec.Mounts].flat()[0]!, options);
  deploy(mesh, [spec]);
  homeOf(mesh, 'old').engine.volumes.set('new', 0);
  const answer = deploy(mesh, [db('missing', 'new', { ...more, ...PAUSES })]);
  expect(
    servicesIn(mesh).flatMap((one) => volumeSources(one.spec)),
    answer,
  ).toEqual(['new']);
  expect(mountedIn(mesh)).toContain('old');
  expect(volumeInfo(stateOf(mesh.hosts[0]!), 'old').services).toEqual(['s_db']);
});
