/** No task writes the old copy after a switch of volumes, unless the user accepts that (rule D44). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../sim/machine/host.ts';
import { command, heal, type Mesh, runFor, split } from '../../sim/mesh/mesh.ts';
import { told } from '../unit/mesh/findings.ts';
import { releaseMesh } from '../unit/mesh/releases.ts';
import { servicesIn } from '../unit/mesh/whole/stack.ts';
import { draw, SEEDS } from './projects.ts';
import {
  db,
  deploy,
  deployConfirmed,
  fill,
  homeOf,
  image,
  meant,
  mostOfMemory,
  mountedIn,
  onFileServer,
  POLICIES,
  said,
  TWO_REPLICAS,
  withOwnVolumes,
} from './switches.ts';

const MODES = {
  single: {},
  replicated: TWO_REPLICAS,
  global: { Mode: { Global: {} } },
};
const OBSTACLES = ['none', 'elsewhere', 'full'];

const story = fc.record({
  policy: fc.constantFrom(...Object.values(POLICIES), { UpdateConfig: { FailureAction: 'continue' } }),
  hosts: fc.integer({ min: 2, max: 3 }),
  splitsAfterMs: fc.integer({ min: 500, max: 4_000 }),
});

const hasOld = ({ engine }: Host): string[] => [...engine.volumes.keys()].filter((one) => /^old/.test(one));

/** Copies each volume, to its own host or to the next one. */
function copy({ hosts }: Mesh, isElsewhere: boolean): void {
  for (const [at, host] of hosts.entries()) {
    const target = hosts[(at + Number(isElsewhere)) % hosts.length]!;
    for (const volume of hasOld(host)) target.engine.volumes.set(volume.replace('old', 'new'), 0);
  }
}

function send(mesh: Mesh, spec: ServiceSpec) {
  const host = mesh.hosts[0]!;
  return command(mesh, host, meant(mesh, { command: 'deploy', stack: 's', services: [spec] }));
}

const CASES = SEEDS.flatMap((seed) =>
  Object.keys(MODES).flatMap((mode) => OBSTACLES.map((obstacle) => [mode, obstacle, seed] as const)),
).filter(([mode, obstacle]) => mode !== 'global' || obstacle !== 'elsewhere');

it.each(CASES)(
  'a %s service with the obstacle %s ends on the copy that it wrote, seed %i',
  async (...given) => {
    const [mode, obstacle, seed] = given;
    const { policy, hosts, splitsAfterMs } = await draw(story, seed);
    const mesh = releaseMesh(hosts, { image, seed });
    if (mode === 'replicated') withOwnVolumes(mesh);
    const more = { ...policy, ...MODES[mode as keyof typeof MODES] } as Partial<ServiceSpec>;
    deploy(mesh, [db('good', 'old', more)]);
    const before = mountedIn(mesh);
    const last = mesh.hosts.findLast((host) => hasOld(host).length > 0)!;
    const next = db('2', 'new', more);
    copy(mesh, obstacle === 'elsewhere');
    if (obstacle === 'full') {
      Object.assign(next.TaskTemplate, mostOfMemory(mesh, last));
      fill(mesh, last);
    }
    const first = send(mesh, next);
    runFor(mesh, 300);
    const isRefused = first.result?.ok === false;
    if (isRefused) {
      expect(told(first.result)).toMatch(obstacle === 'full' ? /memory/ : /`shoal stop s_db`/);
      runFor(mesh, 60_000);
      expect(mountedIn(mesh)).toEqual(before);
      if (obstacle === 'full') said(mesh, { command: 'removeServices', services: ['f_filler'] });
      else said(mesh, { command: 'stop', names: ['s_db'] });
      send(mesh, next);
    }
    runFor(mesh, splitsAfterMs);
    // Several tasks that run take turns, and a partition would delay that.
    const isAtOnce = obstacle === 'elsewhere' || mode === 'single';
    const cutOff = homeOf(mesh, 'new');
    if (isAtOnce) split(mesh, [cutOff], mesh.hosts.toSpliced(mesh.hosts.indexOf(cutOff), 1));
    for (let second = 0; second < 180; second++) {
      if (second === 100) heal(mesh);
      runFor(mesh, 1_000);
      if (isAtOnce || second > 30) expect(mountedIn(mesh).join()).not.toContain('old');
    }
    expect(mountedIn(mesh)).toHaveLength(before.length);
    expect(isRefused).toBe(obstacle !== 'none');
  },
);

it('a service whose host is down may go to a copy on another host', () => {
  const mesh = releaseMesh(3, { image });
  deploy(mesh, [db('good', 'old')]);
  copy(mesh, true);
  const home = homeOf(mesh, 'old');
  cutPower(home);
  mesh.hosts.sort((a, b) => Number(a === home) - Number(b === home));
  runFor(mesh, 60_000);
  deploy(mesh, [db('good', 'new')]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it('replicas get a new folder of code on their host with each release', () => {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [db('good', '/srv/1', MODES.replicated)]);
  homeOf(mesh, '/srv/1').engine.volumes.set('/srv/2', 0);
  deploy(mesh, [db('good', '/srv/2', MODES.replicated)]);
  expect(mountedIn(mesh)).toEqual(['/srv/2', '/srv/2']);
});

it('a global service may leave a host while it changes its volume', () => {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [db('good', 'old', MODES.global)]);
  const next = db('good', 'new', MODES.global);
  next.TaskTemplate.Placement = { Constraints: [`node.id==${mesh.hosts[1]!.id}`] };
  deploy(mesh, [next]);
  expect(mesh.hosts.map(({ engine }) => running(engine).length)).toEqual([0, 1]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it('a Docker client is told how to switch, and can do so', () => {
  const mesh = releaseMesh(2, { image });
  deploy(mesh, [db('good', 'old')]);
  copy(mesh, true);
  function update(): string {
    const { id, version, spec } = servicesIn(mesh)[0]!;
    const services = [{ ...spec, TaskTemplate: db('2', 'new').TaskTemplate }];
    return said(mesh, { command: 'deploy', stack: null, services, edit: { id, version, isRollback: false } });
  }
  expect(update()).toMatch(/`shoal stop s_db`.*`shoal start s_db` \([^;]*$/);
  said(mesh, { command: 'stop', names: ['s_db'] });
  update();
  said(mesh, { command: 'start', names: ['s_db'] });
  expect(mountedIn(mesh)).toEqual(['new']);
});

/** The service runs on `old`, and another host has `new`. */
function withCopyElsewhere(first = db('good', 'old')) {
  const mesh = releaseMesh(3, { image });
  deploy(mesh, [first]);
  const other = mesh.hosts.findLast((one) => one !== homeOf(mesh, 'old'))!;
  other.engine.volumes.set('new', 0);
  said(mesh, { command: 'useVolume', volume: 'new', host: other.id, isThere: true });
  return { mesh, other };
}

function sick(source: string): ServiceSpec {
  const spec = db('sick', source);
  spec.TaskTemplate.ContainerSpec['Healthcheck'] = { Test: ['CMD', 'true'] };
  return spec;
}

it.each(['unreachable', 'drained', 'memory'])('no stop is advised if the other host says: %s', (reason) => {
  const { mesh, other } = withCopyElsewhere();
  const next = db('2', 'new');
  Object.assign(next.TaskTemplate, mostOfMemory(mesh, other));
  if (reason === 'unreachable') cutPower(other);
  if (reason === 'drained') said(mesh, { command: 'setAvailability', host: other.id, availability: 'drain' });
  if (reason === 'memory') fill(mesh, other);
  runFor(mesh, 60_000);
  const refusal = deploy(mesh, [next]);
  expect(refusal).toContain(reason);
  expect(refusal).not.toContain('shoal stop');
  expect(mountedIn(mesh)).toEqual(['old']);
});

it('a task that fails its health check may still write', () => {
  const { mesh } = withCopyElsewhere(sick('old'));
  expect(deploy(mesh, [db('2', 'new')])).toContain('`shoal stop s_db`');
  expect(mountedIn(mesh)).toEqual(['old']);
});

it('the previous file is a way out of a switch that has failed', () => {
  const { mesh } = withCopyElsewhere();
  said(mesh, { command: 'stop', names: ['s_db'] });
  deployConfirmed(mesh, [sick('new')]);
  runFor(mesh, 400_000);
  expect(mountedIn(mesh)).toEqual(['new']);
  deploy(mesh, [db('good', 'old')]);
  expect(mountedIn(mesh)).toEqual(['old']);
});

it.each([
  ['at another path', { Target: '/uploads' }],
  ['that is only read', { ReadOnly: true }],
])('a volume %s is no copy', (_, how) => {
  const { mesh } = withCopyElsewhere();
  const next = db('2', 'new');
  Object.assign([next.TaskTemplate.ContainerSpec.Mounts].flat()[0]!, how);
  deploy(mesh, [next]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it('a switch to a file server needs room for all replicas that stay', () => {
  const mesh = withOwnVolumes(releaseMesh(2, { image }));
  deploy(mesh, [db('good', 'old', TWO_REPLICAS)]);
  const last = homeOf(mesh, 'old.2');
  fill(mesh, last);
  function file(more: Partial<ServiceSpec>): ServiceSpec {
    const spec = onFileServer(db('2', 'new', more));
    Object.assign(spec.TaskTemplate, mostOfMemory(mesh, last));
    return spec;
  }
  expect(deploy(mesh, [file(TWO_REPLICAS)])).toContain('memory');
  expect(mountedIn(mesh).sort()).toEqual(['old', 'old.2']);
  deploy(mesh, [file({})]);
  expect(mountedIn(mesh)).toEqual(['new']);
});

it('a copy may be mounted above the volume that it replaces', () => {
  const first = db('good', 'old');
  Object.assign([first.TaskTemplate.ContainerSpec.Mounts].flat()[0]!, { Target: '/data/files' });
  const { mesh } = withCopyElsewhere(first);
  expect(deploy(mesh, [db('2', 'new')])).toContain('`shoal stop s_db`');
  expect(mountedIn(mesh)).toEqual(['old']);
});

it.each([0, 1])('no stop is advised if the host of the copy %i is full', (full) => {
  const mesh = withOwnVolumes(releaseMesh(4, { image }));
  deploy(mesh, [db('good', 'old', TWO_REPLICAS)]);
  const others = mesh.hosts.filter((host) => hasOld(host).length === 0);
  for (const [at, volume] of ['new', 'new.2'].entries()) others[at]!.engine.volumes.set(volume, 0);
  const next = db('2', 'new', TWO_REPLICAS);
  Object.assign(next.TaskTemplate, mostOfMemory(mesh, others[full]!));
  fill(mesh, others[full]!);
  const refusal = deploy(mesh, [next]);
  expect(refusal).toContain('memory');
  expect(refusal).not.toContain('shoal stop');
});

it('replicas that swap their hosts are no obstacle to each other', () => {
  const mesh = releaseMesh(2, { image });
  const [first, next] = [db('good', 'old', TWO_REPLICAS), db('2', 'new', TWO_REPLICAS)];
  for (const { TaskTemplate } of [first, next]) TaskTemplate.Placement = { MaxReplicas: 1 };
  deploy(mesh, [first]);
  copy(mesh, true);
  expect(deploy(mesh, [next])).toContain('`shoal stop s_db`');
  said(mesh, { command: 'stop', names: ['s_db'] });
  deploy(mesh, [next]);
  expect(mountedIn(mesh).sort()).toEqual(['new', 'new.2']);
});

it('the advice names one copy if two services share it', () => {
  const mesh = releaseMesh(2, { image });
  const file = (source: string) => [
    db('good', source, TWO_REPLICAS),
    db('good', source, { Name: 's_worker' }),
  ];
  deploy(mesh, file('old'));
  copy(mesh, true);
  expect(deploy(mesh, file('new'))).toContain('bring new up to date');
});

const LIMITS: Record<string, (mesh: Mesh) => Partial<ServiceSpec['TaskTemplate']>> = {
  replicas: () => ({ Placement: { MaxReplicas: 1 } }),
  memory: (mesh) => mostOfMemory(mesh, mesh.hosts[0]!),
};
const CROWDED = Object.keys(LIMITS).flatMap((limit) => [0, 1, 2].map((at) => [limit, at] as const));

it.each(CROWDED)('no stop is advised if a limit of %s keeps host %i from taking both copies', (limit, at) => {
  const mesh = withOwnVolumes(releaseMesh(3, { image }));
  const [first, next] = [db('good', 'old', TWO_REPLICAS), db('2', 'new', TWO_REPLICAS)];
  for (const { TaskTemplate } of [first, next]) Object.assign(TaskTemplate, LIMITS[limit]!(mesh));
  deploy(mesh, [first]);
  for (const volume of ['new', 'new.2']) mesh.hosts[at]!.engine.volumes.set(volume, 0);
  const refusal = deploy(mesh, [next]);
  expect(refusal).toContain('cannot run the new version');
  expect(refusal).not.toContain('shoal stop');
  expect(mountedIn(mesh).sort()).toEqual(['old', 'old.2']);
});

const replicas = (Replicas: number) => ({ Mode: { Replicated: { Replicas } } });

/** Fails if tasks write both copies at any look. */
function runOnOneCopy(mesh: Mesh, seconds: number): void {
  for (let look = 0; look < seconds * 5; look++) {
    runFor(mesh, 200);
    expect([...new Set(mountedIn(mesh))].join()).not.toContain(',');
  }
}

const SHARED = {
  volume: { from: 2, to: 2 },
  'volume, and become more': { from: 1, to: 3 },
  'volume, and become fewer': { from: 3, to: 1 },
  'file server': { from: 2, to: 2 },
  folder: { from: 2, to: 2 },
};
const SHARED_CASES = SEEDS.flatMap((seed) =>
  Object.entries(SHARED).map(([kind, counts], at) => [kind, seed * 10 + at, counts] as const),
);

it.each(SHARED_CASES)('replicas that share a %s switch together, seed %i', async (kind, seed, counts) => {
  const { policy, hosts } = await draw(story, seed);
  const mesh = releaseMesh(hosts, { image, seed });
  function file(tag: string, source: string, count: number): ServiceSpec {
    const spec = db(tag, source, { ...policy, ...replicas(count) } as Partial<ServiceSpec>);
    return kind === 'file server' ? onFileServer(spec) : spec;
  }
  const old = kind === 'folder' ? '/srv/old' : 'old';
  deploy(mesh, [file('good', old, counts.from)]);
  homeOf(mesh, old).engine.volumes.set('new', 0);
  const first = send(mesh, file('2', 'new', counts.to));
  runOnOneCopy(mesh, 30);
  expect(told(first.result)).toContain(`\`shoal stop s_db\`, bring new up to date from ${old},`);
  expect(mountedIn(mesh)).toEqual(Array(counts.from).fill(old));
  said(mesh, { command: 'stop', names: ['s_db'] });
  send(mesh, file('2', 'new', counts.to));
  runOnOneCopy(mesh, 30);
  expect(mountedIn(mesh)).toEqual(Array(counts.to).fill('new'));
});

const FAILURES = Object.entries(POLICIES).flatMap(([name, policy]) =>
  ['crashes', 'refused', 'missing'].map((fault) => [name, fault, policy] as const),
);

it.each(FAILURES)('replicas keep to one shared copy if an update that %s has the fault %s', (...given) => {
  const [, fault, policy] = given;
  const mesh = releaseMesh(1, { image });
  const { engine } = mesh.hosts[0]!;
  deploy(mesh, [db('good', 'old', { ...policy, ...replicas(3) })]);
  said(mesh, { command: 'stop', names: ['s_db'] });
  engine.volumes.set('new', 0);
  const sent = send(mesh, db(fault, 'new', { ...policy, ...replicas(3) }));
  runOnOneCopy(mesh, 90);
  expect(sent.result?.ok).toBe(true);
  engine.world = { ...engine.world, image: () => image('good') };
  runOnOneCopy(mesh, 120);
});

it.each(FAILURES)(
  'an added replica shares the copy in use if an update that %s had the fault %s',
  (...given) => {
    const [, fault, policy] = given;
    const mesh = releaseMesh(1, { image });
    const { engine } = mesh.hosts[0]!;
    deploy(mesh, [db('good', 'old', policy)]);
    engine.volumes.set('new', 0);
    deploy(mesh, [db(fault, 'new', policy)]);
    engine.world = { ...engine.world, image: () => image('good') };
    command(mesh, mesh.hosts[0]!, { command: 'scale', service: 's_db', replicas: 2 });
    runOnOneCopy(mesh, 60);
    expect(mountedIn(mesh)).toEqual(['old', 'old']);
  },
);

it('replicas that share a volume need no stop for a new image, or for a volume that they only read', () => {
  const mesh = releaseMesh(1, { image });
  function file(tag: string, assets: string): ServiceSpec {
    const spec = db(tag, 'old', TWO_REPLICAS);
    const read = { Type: 'volume', Source: assets, Target: '/assets', ReadOnly: true };
    spec.TaskTemplate.ContainerSpec.Mounts = [spec.TaskTemplate.ContainerSpec.Mounts, read].flat();
    return spec;
  }
  for (const volume of ['v1', 'v2']) mesh.hosts[0]!.engine.volumes.set(volume, 0);
  deploy(mesh, [file('good', 'v1')]);
  deploy(mesh, [file('2', 'v2')]);
  expect(mountedIn(mesh).sort()).toEqual(['old', 'old', 'v2', 'v2']);
});
