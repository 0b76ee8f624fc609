/** Operators' decisions about copies of a volume: which one counts, and which one is lost (rule D5). */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../../../protocol/base/input.ts';
import { bestMoveTarget, checkVolumeMove } from '../../../../../protocol/control/commands/volumes/move.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { die, running } from '../../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../../../sim/machine/host.ts';
import { command, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { atRest, readyMesh } from '../../scenario.ts';

const spec = serviceSpec('db', 1, {
  TaskTemplate: {
    ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
  },
});

/** A mesh in which `db` runs, and its hosts: that with the data first. */
function meshWithData(): { mesh: Mesh; primary: Host; others: Host[] } {
  const mesh = readyMesh(3);
  deploy(mesh, mesh.hosts[0]!, spec);
  atRest(mesh, 8_000);
  const primary = mesh.hosts.find(({ engine }) => running(engine).length > 0)!;
  return { mesh, primary, others: mesh.hosts.filter((host) => host !== primary) };
}

function ask(mesh: Mesh, host: Host, wanted: Command): unknown {
  const asked = command(mesh, host, wanted);
  runFor(mesh, 1_000);
  return asked.result;
}

const hostsThatRun = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap(({ name, engine }) => running(engine).map(() => name));

it('the task moves to the copy that an operator names', () => {
  const { mesh, others } = meshWithData();
  const [other] = others;
  other!.engine.volumes.set('data', 0);
  const wanted = { command: 'useVolume', volume: 'data', host: other!.name, isThere: true } as const;
  expect(ask(mesh, other!, { ...wanted, confirm: 'all' })).toMatchObject({ ok: true });
  expect(listVolumes(stateOf(other!))).toMatchObject([{ host: other!.name }]);
  atRest(mesh, 30_000);
  expect(hostsThatRun(mesh)).toEqual([other!.name]);
  expect(listVolumes(stateOf(other!))).toMatchObject([{ copies: [{ isUsed: false }, { isUsed: true }] }]);
});

it('the copy of a lost host can be given up; when the host is back, its copy stays unused', () => {
  const { mesh, primary, others } = meshWithData();
  const [asked] = others;
  const forget = { command: 'forgetVolume', volume: 'data', host: primary.name } as const;
  expect(ask(mesh, asked!, forget)).toMatchObject({
    failure: { message: expect.stringMatching(/ is alive, so its copy is not lost: /) },
  });
  cutPower(primary);
  runFor(mesh, 30_000);
  expect(hostsThatRun(mesh)).toEqual([]);
  expect(ask(mesh, asked!, forget)).toMatchObject({ ok: true });
  runFor(mesh, 10_000);
  const [successor] = hostsThatRun(mesh);
  expect(successor).toBeDefined();
  boot(primary);
  atRest(mesh, 60_000);
  expect(hostsThatRun(mesh)).toEqual([successor]);
  const copies = [
    { host: primary.name, isUsed: false },
    { host: successor, isUsed: true },
  ];
  expect(listVolumes(stateOf(asked!))).toMatchObject([{ name: 'data', host: successor, copies }]);
});

it('a task begins anew once its deleted volume is given up', () => {
  const { mesh, primary, others } = meshWithData();
  cutPower(primary);
  primary.engine.volumes.clear();
  boot(primary);
  runFor(mesh, 30_000);
  expect(hostsThatRun(mesh)).toEqual([]);
  expect(ask(mesh, primary, { command: 'volumeGone', volume: 'data' })).toMatchObject({ ok: true });
  expect(ask(mesh, others[0]!, { command: 'endVolume', volume: 'data', host: primary.id })).toMatchObject({
    ok: true,
  });
  runFor(mesh, 120_000);
  atRest(mesh, 60_000);
  expect(hostsThatRun(mesh)).toHaveLength(1);
  expect(mesh.hosts.flatMap(({ engine }) => [...engine.volumes.keys()])).toEqual(['data']);
});

it('a move that began before the volume was created leaves the data where it is', () => {
  const { mesh, primary, others } = meshWithData();
  const wanted: Command = { command: 'moveVolumes', moved: ['data'], filled: [], host: others[0]!.id };
  expect(ask(mesh, primary, wanted)).toMatchObject({ failure: { code: 'BUSY' } });
});

it('a task moves with its data once its host has decided so, and never runs on both', () => {
  const { mesh, primary, others } = meshWithData();
  const [target, asked] = others;
  const wanted: Command = { command: 'moveVolumes', moved: ['data'], host: target!.id };
  expect(ask(mesh, asked!, wanted)).toMatchObject({
    failure: { message: expect.stringContaining('moved in the meantime') },
  });
  target!.engine.volumes.set('data', 0);
  const { started } = primary.engine;
  const before = started.length;
  for (const { name } of running(primary.engine)) die(primary.engine, name, 137);
  expect(ask(mesh, primary, wanted)).toMatchObject({ ok: true });
  expect(listVolumes(stateOf(primary))).toMatchObject([{ host: target!.name }]);
  atRest(mesh, 60_000);
  expect(hostsThatRun(mesh)).toEqual([target!.name]);
  expect(started).toHaveLength(before);
});

it('a move names what keeps the task from the other host', () => {
  const { mesh, primary, others } = meshWithData();
  const [target] = others;
  const plan = (): unknown => checkVolumeMove(stateOf(primary), 'data', target!.id);
  expect(plan()).toEqual({ volumes: ['data'], filled: ['data'] });
  expect(others.map(({ id }) => id)).toContain(bestMoveTarget(stateOf(primary), 'data'));
  const second = { Type: 'volume', Source: 'more', Target: '/more' } as const;
  const mounts = [{ Type: 'volume', Source: 'data', Target: '/data' } as const, second];
  const changed = (Constraints: string[]): ServiceSpec =>
    serviceSpec('db', 1, {
      TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts: mounts }, Placement: { Constraints } },
    });
  deploy(mesh, primary, changed([]));
  atRest(mesh, 30_000);
  expect(plan()).toEqual({ volumes: ['data', 'more'], filled: ['data', 'more'] });
  deploy(mesh, primary, changed([`node.hostname==${primary.name}`]));
  atRest(mesh, 30_000);
  expect(plan()).toMatchObject({ message: expect.stringContaining(`db cannot run on ${target!.name}: `) });
  expect(checkVolumeMove(stateOf(primary), 'data', primary.id)).toMatchObject({ code: 'BAD_REQUEST' });
});
