/** A written anonymous volume outlives updates, and those without a safe guess are refused (rule D18). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { planStackRollback } from '../../../../../protocol/control/commands/services/stack-rollback.ts';
import { allAnonymousVolumes } from '../../../../../protocol/model/volumes/anonymous.ts';
import { inheritedAnonymousVolumes } from '../../../../../protocol/model/volumes/inherited.ts';
import { unneededSeededVolumes } from '../../../../../protocol/reconcile/containers/record-anonymous.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { inventory } from '../../../../../sim/engine/driver.ts';
import { cutPower } from '../../../../../sim/machine/host.ts';
import { commandOk, deploy, type Mesh, runFor, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { editAsDocker, infoOf } from '../../releases.ts';
import { readyMesh } from '../../scenario.ts';
import { anonymousAt, fill, filled, ONLY_SEEDED, onlySeeded, storeWith, volumesInUse } from './written.ts';

const store = (image: string, isData?: boolean) => storeWith([anonymousAt('/store', isData)], 1, image);
const startingFirst = (spec: ServiceSpec): ServiceSpec => ({
  ...spec,
  UpdateConfig: { Order: 'start-first' },
});
const SEEDED = { holds: 'files', isSeeded: true } as const;
const MOUNT = '{type: volume, target: /store, x-shoal: {data: true}}';

function updated(mesh: Mesh, spec: ServiceSpec): string[] {
  deploy(mesh, mesh.hosts[0]!, spec);
  runFor(mesh, 40_000);
  return volumesInUse(mesh);
}

it.each([true, false])('start-first is refused until `data: %s` decides', (isData) => {
  const { mesh, volumes } = filled(startingFirst(store('db:1')));
  expect(updated(mesh, startingFirst(store('db:1')))).toEqual(volumes);
  expect(() => updated(mesh, startingFirst(store('db:2')))).toThrow(MOUNT);
  const next = updated(mesh, startingFirst(store('db:2', isData)));
  expect(next.map((volume) => volumes.includes(volume))).toEqual([isData]);
});

it('start-first is no obstacle to an untouched volume', () => {
  const { mesh } = filled(startingFirst(store('db:1')), { holds: 'nothing' });
  expect(updated(mesh, startingFirst(store('db:2')))).toHaveLength(1);
});

it('a rollback with start-first keeps the volume', () => {
  const { mesh, home, volumes } = filled(startingFirst(store('db:1')));
  updated(mesh, startingFirst(store('db:2', true)));
  commandOk(mesh, home, { command: 'rollback', service: 'db' });
  runFor(mesh, 40_000);
  expect(volumesInUse(mesh)).toEqual(volumes);
});

it('a volume that the image has filled outlives a changed variable, but a new image is refused', () => {
  const { mesh, volumes } = filled(store('db:1'), SEEDED);
  const changed = store('db:1');
  changed.TaskTemplate.ContainerSpec.Env = ['LEVEL=2'];
  expect(updated(mesh, changed)).toEqual(volumes);
  expect(() => updated(mesh, store('db:2'))).toThrow(MOUNT);
  expect(updated(mesh, store('db:2', true))).toEqual(volumes);
});

it('a failed image that took such a volume over is undone with it', () => {
  const mesh = readyMesh(3, { image: (name) => (name === 'bad' ? { exitMs: 100, exitCode: 1 } : {}) });
  const { volumes } = filled(store('db:1'), SEEDED, mesh);
  expect(updated(mesh, store('bad', true))).toEqual(volumes);
});

it("a Docker client's new image is refused too, until the file decides", () => {
  const { mesh, home, volumes } = filled(store('db:1'), SEEDED);
  expect(() => editAsDocker(mesh, home, store('db:2'))).toThrow(MOUNT);
  editAsDocker(mesh, home, store('db:2', true));
  runFor(mesh, 40_000);
  expect(volumesInUse(mesh)).toEqual(volumes);
});

it("a service that only Docker's clients deploy gets a new volume with a new image, as under Swarm", () => {
  const mesh = readyMesh(3, { image: () => ({ volumes: ['/store'] }) });
  const host = mesh.hosts[0]!;
  commandOk(mesh, host, { command: 'deploy', stack: null, services: [storeWith([])], edit: 'new' });
  runFor(mesh, 10_000);
  fill(mesh, SEEDED);
  const [written] = volumesInUse(mesh);
  editAsDocker(mesh, host, storeWith([], 1, 'db:2'));
  runFor(mesh, 40_000);
  expect(volumesInUse(mesh).map((volume) => volume === written)).toEqual([false]);
  expect(mesh.hosts.some(({ engine }) => engine.volumes.has(written!))).toBe(true);
});

it("a Docker client's rollback is never refused", () => {
  const { mesh, home } = filled(store('db:1'), ONLY_SEEDED);
  editAsDocker(mesh, home, store('db:2'));
  runFor(mesh, 40_000);
  fill(mesh, { ...SEEDED, isKept: true });
  const { id, version } = infoOf(mesh, 'db')!;
  const edit = { id, version, isRollback: true };
  commandOk(mesh, home, { command: 'deploy', stack: null, services: [store('db:1')], edit });
});

it('the rollback of a stack names the written volume that it would leave', () => {
  const mesh = readyMesh(3);
  for (const [image, facts] of [
    ['db:1', ONLY_SEEDED],
    ['db:2', { ...SEEDED, isKept: true }],
  ] as const) {
    const services = [{ ...store(image), Name: 'shop_db' }];
    commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'shop', services });
    runFor(mesh, 40_000);
    fill(mesh, facts);
  }
  const loses = expect.stringContaining('/store of shop_db.1');
  expect(planStackRollback(stateOf(mesh.hosts[0]!), 'shop')).toMatchObject({ loses });
});

it('a rollback to another image needs consent, and sets the written volume aside', () => {
  const { mesh, home, other } = filled(store('db:1'), ONLY_SEEDED);
  const [written] = updated(mesh, store('db:2'));
  fill(mesh, { ...SEEDED, isKept: true });
  expect(() => commandOk(mesh, home, { command: 'rollback', service: 'db' })).toThrow(
    /\/store of db.1.*unconfirmed/,
  );
  commandOk(mesh, home, { command: 'rollback', service: 'db', confirm: 'all' });
  runFor(mesh, 40_000);
  expect(volumesInUse(mesh).map((volume) => volume === written)).toEqual([false]);
  expect(mesh.hosts.some(({ engine }) => engine.volumes.has(written!))).toBe(true);
  expect(listVolumes(stateOf(other)).map(({ name }) => name)).toContain(written);
});

it('`up -V` asks for a new volume, so it is not refused', () => {
  const { mesh, home, volumes } = filled(store('db:1'), SEEDED);
  commandOk(mesh, home, { command: 'deploy', stack: null, services: [store('db:2')], renewAnonymous: true });
  runFor(mesh, 40_000);
  expect(volumesInUse(mesh).map((volume) => volumes.includes(volume))).toEqual([false]);
});

it.each([[[{ Type: 'volume', Source: 'named', Target: '/store' }]], [[anonymousAt('/other')]]])(
  'a deploy that hides the files needs consent: %j',
  (mounts) => {
    const { mesh, volumes } = filled(store('db:1'));
    expect(() => updated(mesh, storeWith(mounts))).toThrow(new RegExp(`${volumes[0]}.*unconfirmed`));
  },
);

it('a written volume is not deleted with its container, even if it seems untouched again', () => {
  const { mesh, home } = filled(store('db:1'), SEEDED);
  fill(mesh, ONLY_SEEDED);
  const state = stateOf(home);
  expect([...state.local.containers.values()].map((one) => unneededSeededVolumes(state, one))).toEqual([[]]);
});

describe("a volume that seems to have only the image's files", () => {
  const seeded = (spec = store('db:1')) => onlySeeded(spec);

  function withLevel(spec: ServiceSpec, level: number): ServiceSpec {
    spec.TaskTemplate.ContainerSpec.Env = [`LEVEL=${level}`];
    return spec;
  }

  it('outlives updates of the same image, since the task may just have written to it', () => {
    const { mesh, volumes } = seeded();
    for (const level of [1, 2]) expect(updated(mesh, withLevel(store('db:1'), level))).toEqual(volumes);
  });

  it('is new with each image, and leaves no record behind', () => {
    const { mesh, home, other, volumes } = seeded();
    const next = updated(mesh, store('db:2'));
    expect(next.map((volume) => volumes.includes(volume))).toEqual([false]);
    commandOk(mesh, home, { command: 'removeServices', services: ['db'] });
    runFor(mesh, 40_000);
    expect(listVolumes(stateOf(other))).toEqual([]);
  });

  it('is new for a task that starts first', () => {
    const { mesh, volumes } = seeded(startingFirst(store('db:1')));
    const next = updated(mesh, withLevel(startingFirst(store('db:1')), 1));
    expect(next.map((volume) => volumes.includes(volume))).toEqual([false]);
  });

  it('is listed as written if the old task has written to it when it stopped', () => {
    const { mesh, home, other, volumes } = seeded();
    const [old] = home.engine.containers.values();
    updated(mesh, store('db:2'));
    Object.assign(old!.seen.unnamed![0]!, SEEDED, { isKept: true });
    inventory(home.engine, home.engine.driver!);
    runFor(mesh, 5_000);
    expect(allAnonymousVolumes(stateOf(other))).toMatchObject([
      { volume: volumes[0], isWritten: true, isFormer: true },
    ]);
  });

  it('ties its task to no host', () => {
    const { mesh, home, other } = seeded();
    const [service] = stateOf(other).services.values();
    expect(inheritedAnonymousVolumes(stateOf(other), service!.slots[0]!)).toEqual([]);
    cutPower(home);
    runFor(mesh, 70_000);
    expect(volumesInUse(mesh)).toHaveLength(1);
  });
});
