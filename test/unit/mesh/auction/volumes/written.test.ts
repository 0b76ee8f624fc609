/** A written anonymous volume holds its task to its host, and nothing else stops healing (rule D19). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import type { AnonymousVolume } from '../../../../../protocol/base/engine.ts';
import { pinnedTaskLines } from '../../../../../protocol/base/words/moves.ts';
import { volumesAbandonedOn } from '../../../../../protocol/model/volumes/abandoned.ts';
import { allAnonymousVolumes } from '../../../../../protocol/model/volumes/anonymous.ts';
import { hasOwnCopy } from '../../../../../protocol/model/volumes/home.ts';
import { hostInfo } from '../../../../../protocol/views/queries/hosts.ts';
import { putsDataAtRisk } from '../../../../../protocol/views/queries/update-outcome.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { inventory } from '../../../../../sim/engine/driver.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../../../sim/machine/host.ts';
import { commandOk, deploy, heal, type Mesh, runFor, split, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../../../sim/workload/standbys.ts';
import { AUTO, problemsAt } from '../../../standby/story.ts';
import { dataAdviceAt } from '../../advice.ts';
import { readyMesh } from '../../scenario.ts';
import { shutDown } from '../../shutdown.ts';
import { anonymousAt, fill, filled, onlySeeded, runners, storeWith, volumesInUse } from './written.ts';

const STORE = storeWith([anonymousAt('/store')]);
const UNTOUCHED: Partial<AnonymousVolume> = { holds: 'nothing' };
const SAVES_AT_STOP: Partial<AnonymousVolume> = { holds: 'nothing', hasRdb: true };

function lose(mesh: Mesh, ...hosts: Host[]): void {
  for (const host of hosts) cutPower(host);
  runFor(mesh, 70_000);
}

function setHost(mesh: Mesh, by: Host, { name: host }: Host, availability: 'drain' | 'active'): void {
  commandOk(mesh, by, { command: 'setAvailability', host, availability });
  runFor(mesh, 15_000);
}

describe('a task that has written to an anonymous volume', () => {
  it('waits for a lost host, and then has its files', () => {
    const { mesh, home, other, volumes } = filled(STORE);
    lose(mesh, home);
    expect([runners(mesh), problemsAt(other, 'waits-for-data').length]).toEqual([[], 1]);
    expect(dataAdviceAt(other)).toContain('`shoal recover db` lets the tasks start empty');
    expect(dataAdviceAt(other)).toContain('tmpfs: /store');
    boot(home);
    runFor(mesh, 30_000);
    expect(volumesInUse(mesh)).toEqual(volumes);
  });

  it('starts elsewhere after `volume forget`, and stays there', () => {
    const { mesh, home, other, volumes } = filled(STORE);
    lose(mesh, home);
    commandOk(mesh, other, { command: 'forgetVolume', volume: volumes[0]!, host: home.name });
    runFor(mesh, 15_000);
    const next = volumesInUse(mesh);
    expect(next).toHaveLength(1);
    boot(home);
    runFor(mesh, 30_000);
    expect(volumesInUse(mesh)).toEqual(next);
    expect(allAnonymousVolumes(stateOf(other))[0]).toMatchObject({ volume: volumes[0], isFormer: true });
    expect(problemsAt(other, 'lost-writes')).toEqual([]);
  });

  it.each([{ Type: 'tmpfs', Target: '/store' }, anonymousAt('/store', false)])(
    'starts elsewhere once the path is declared as a cache: %j',
    (mount) => {
      const { mesh, home, other } = filled(STORE);
      lose(mesh, home);
      deploy(mesh, other, storeWith([mount]));
      runFor(mesh, 15_000);
      expect(runners(mesh)).toHaveLength(1);
    },
  );

  it.each([undefined, SAVES_AT_STOP])('waits through a drain and the maintenance: %j', (facts) => {
    const { mesh, home, other, volumes } = filled(STORE, facts);
    const state = stateOf(other);
    expect(pinnedTaskLines(listVolumes(state), hostInfo(state, home.id), () => false).join()).toMatch(
      /^db stops, since its data is in \/store .*--with-data/,
    );
    setHost(mesh, other, home, 'drain');
    lose(mesh, home);
    expect(runners(mesh)).toEqual([]);
    boot(home);
    runFor(mesh, 10_000);
    setHost(mesh, other, home, 'active');
    expect(volumesInUse(mesh)).toEqual(volumes);
  });

  it('refuses a constraint that rules out its host', () => {
    const { mesh, home, other } = filled(STORE);
    const Placement = { Constraints: [`node.hostname!=${home.name}`] };
    const moved = { ...STORE, TaskTemplate: { ...STORE.TaskTemplate, Placement } };
    expect(() => deploy(mesh, other, moved)).toThrow('its constraints rule out that host');
  });
});

describe('a first write that its host has not reported', () => {
  const writeUnseen = ({ engine }: Host): void => {
    for (const { unnamed = [] } of running(engine))
      Object.assign(unnamed[0]!, { holds: 'files', isKept: true });
  };

  it.each([
    ['an empty volume', () => filled(STORE, UNTOUCHED)],
    ["a volume with its image's files", () => onlySeeded(STORE)],
  ])('is kept and told of when the host returns, for %s', (_, begin) => {
    const { mesh, home, other, volumes } = begin();
    writeUnseen(home);
    lose(mesh, home);
    expect(runners(mesh)).toHaveLength(1);
    boot(home);
    runFor(mesh, 60_000);
    expect(home.engine.volumes.has(volumes[0]!)).toBe(true);
    const save = `shoal volume backup ${volumes[0]} --host ${home.name}`;
    expect(JSON.stringify(problemsAt(other, 'lost-writes'))).toContain(save);
  });

  it('is no problem if there was none', () => {
    const { mesh, home, other } = filled(STORE, UNTOUCHED);
    lose(mesh, home);
    boot(home);
    runFor(mesh, 60_000);
    expect(problemsAt(other, 'lost-writes')).toEqual([]);
  });
});

describe('healing goes on', () => {
  it.each([
    ['an untouched volume', STORE, UNTOUCHED],
    ['a Redis that has saved nothing', STORE, SAVES_AT_STOP],
    ['a scratch path', storeWith([anonymousAt('/var/cache/app')]), undefined],
    ['`data: false`', storeWith([anonymousAt('/store', false)]), undefined],
  ])('after a lost host, for %s', (_, spec, facts) => {
    const { mesh, home } = filled(spec, facts);
    lose(mesh, home);
    expect(runners(mesh)).toHaveLength(1);
  });

  it('in a drain and a reboot, for an untouched volume', () => {
    const { mesh, home, other } = filled(STORE, UNTOUCHED);
    setHost(mesh, other, home, 'drain');
    fill(mesh, UNTOUCHED);
    const [next] = runners(mesh);
    shutDown(mesh, next!);
    runFor(mesh, 60_000);
    expect(runners(mesh).map((host) => host === home || host === next)).toEqual([false]);
  });

  it('for a replica while another one serves, and its old volume is kept', () => {
    const { mesh, home, other, volumes } = filled(storeWith([anonymousAt('/store')], 2));
    lose(mesh, home);
    const next = volumesInUse(mesh).sort();
    expect(next).toHaveLength(2);
    boot(home);
    runFor(mesh, 30_000);
    expect(volumesInUse(mesh).sort()).toEqual(next);
    expect(listVolumes(stateOf(other)).map(({ name }) => name)).toEqual(expect.arrayContaining(volumes));
  });

  it('but not for the last replicas, nor for those of a database', () => {
    const last = filled(storeWith([anonymousAt('/store')], 2));
    lose(last.mesh, ...runners(last.mesh));
    expect(runners(last.mesh)).toEqual([]);
    const { mesh, home } = filled(storeWith([anonymousAt('/data/db')], 2));
    lose(mesh, home);
    expect(volumesInUse(mesh)).toHaveLength(1);
  });

  it.each([
    ['files', true],
    ['nothing', false],
  ] as const)('by an undo, unless the volume is written: %s', (holds, isAtRisk) => {
    const state = stateOf(filled(STORE, { holds }).other);
    const [service] = state.services.values();
    // The image declares the volume.
    const declaring = { ...service!, spec: storeWith([]) };
    expect(putsDataAtRisk(state, declaring, storeWith([], 1, 'db:0'))).toBe(isAtRisk);
  });
});

/** Returns a mesh whose first host runs all these services. */
function stackOnOneHost(services: ServiceSpec[], holds: AnonymousVolume['holds']): Mesh {
  const mesh = readyMesh(3);
  const first = mesh.hosts[0]!;
  for (const host of mesh.hosts.slice(1)) setHost(mesh, first, host, 'drain');
  commandOk(mesh, first, { command: 'deploy', stack: 's', services });
  runFor(mesh, 10_000);
  for (const host of mesh.hosts.slice(1)) setHost(mesh, first, host, 'active');
  fill(mesh, { holds });
  runFor(mesh, 30_000);
  expect(running(first.engine)).toHaveLength(services.length);
  return mesh;
}

it.each([
  ['/cache', 'files', 2],
  ['/data', 'aof', 2],
  ['/var/lib/mysql', 'files', 1],
] as const)('an automatic failover gives up %s with %s unless it holds a database', (path, holds, tasks) => {
  const cache = { ...storeWith([anonymousAt(path)]), Name: 's_cache' };
  const mesh = stackOnOneHost([withStandbys('s_db', ['data'], AUTO), cache], holds);
  const [first, second] = mesh.hosts as [Host, Host];
  const [volume] = volumesInUse(mesh);
  lose(mesh, first);
  expect(mesh.hosts.flatMap(({ engine }) => running(engine))).toHaveLength(tasks);
  expect(listVolumes(stateOf(second)).find(({ name }) => name === volume)?.copies).toHaveLength(1);
});

it("Redis's append-only file in a task that fails over is given up, and stays on its host", () => {
  const db = withStandbys('s_db', ['data'], AUTO);
  const { ContainerSpec } = db.TaskTemplate;
  ContainerSpec['Mounts'] = [ContainerSpec['Mounts'], anonymousAt('/queue')].flat();
  const mesh = stackOnOneHost([db], 'aof');
  const [first, second] = mesh.hosts as [Host, Host];
  const [volume] = volumesInUse(mesh);
  lose(mesh, first);
  expect(runners(mesh)).toHaveLength(1);
  boot(first);
  runFor(mesh, 60_000);
  expect(first.engine.volumes.has(volume!)).toBe(true);
  expect(volumesAbandonedOn(stateOf(second), first.id)).toContain(volume);
});

it('no volume is marked as written while a member is older, and no container is replaced for it', () => {
  const mesh = readyMesh(3);
  const { other: older } = filled(STORE, UNTOUCHED, mesh);
  const setLevel = (step: number): void => {
    stateOf(older).facts.level! += step;
    older.agent?.loop.post({ kind: 'address', address: older.address });
    runFor(mesh, 5_000);
  };
  const containers = () => mesh.hosts.flatMap(({ engine }) => running(engine).map(({ id }) => id));
  const before = containers();
  const marks = () => allAnonymousVolumes(stateOf(older)).map(({ isWritten }) => isWritten);
  setLevel(-1);
  fill(mesh);
  expect(marks()).toEqual([undefined]);
  setLevel(1);
  fill(mesh);
  expect([marks(), containers()]).toEqual([[true], before]);
});

it('a task keeps its own volume after a partition in which a twin has written another', () => {
  const { mesh, home, volumes } = filled(storeWith([anonymousAt('/store')], 2));
  split(
    mesh,
    [home],
    mesh.hosts.filter((host) => host !== home),
  );
  runFor(mesh, 70_000);
  fill(mesh);
  expect(volumesInUse(mesh).length).toBeGreaterThan(2);
  heal(mesh);
  for (let step = 0; step < 200; step++) {
    for (const { engine } of mesh.hosts) inventory(engine, engine.driver!);
    runFor(mesh, 100);
  }
  runFor(mesh, 60_000);
  for (const host of mesh.hosts)
    for (const { volume } of allAnonymousVolumes(stateOf(host)))
      expect(hasOwnCopy(stateOf(host), volume)).toBe(host.engine.volumes.has(volume));
  expect(volumesInUse(mesh).sort()).toEqual(volumes.sort());
});
