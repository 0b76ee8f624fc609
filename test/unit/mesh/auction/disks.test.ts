// Disks that fill up: they lower bids, are shown to users, and a nearly full host takes no new tasks.
import { expect, it } from 'vitest';
import { diskSpaces } from '../../../../agent/base/system/disks.ts';
import { defaultCoreConfig } from '../../../../protocol/base/config.ts';
import { type DiskSpace, fullestDisk } from '../../../../protocol/base/load.ts';
import { answerFreshness, listHosts } from '../../../../protocol/views/queries/hosts.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { running } from '../../../../sim/engine/engine.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import { commandOk, deploy, type Mesh, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../scenario.ts';

const GIB = 1024 ** 3;
const space = (usedGib: number, freeGib: number): DiskSpace => ({
  usedBytes: usedGib * GIB,
  freeBytes: freeGib * GIB,
});
const tell = (host: Host, ...disks: DiskSpace[]): void =>
  host.agent?.loop.post({ kind: 'load', cpuMille: 0, memoryMille: 0, disks });
const counts = (mesh: Mesh): number[] => mesh.hosts.map(({ engine }) => running(engine).length);

it('the fullest disk counts, and a large disk is not full while it has much free space', () => {
  const load = (...spaces: DiskSpace[]) => fullestDisk(spaces, defaultCoreConfig().tunables);
  expect(load()).toBeUndefined();
  expect(load(space(10, 90), space(1, 1))).toEqual({ usedMille: 500, isFull: false });
  expect(load(space(97, 3), space(98, 20))).toEqual({ usedMille: 970, isFull: true });
  expect(load(space(9_800, 200))).toEqual({ usedMille: 980, isFull: false });
});

it('the agent measures disks of existing folders only', async () => {
  const [one, ...others] = await diskSpaces(['/', '/no/such/folder']);
  expect(one!.usedBytes).toBeGreaterThan(0);
  expect(others).toEqual([]);
});

it('a nearly full host keeps its tasks but takes no new ones, and all hosts know why', () => {
  const mesh = readyMesh(3);
  const [first, second] = mesh.hosts;
  deploy(mesh, first!, serviceSpec('web', 3));
  atRest(mesh, 5_000);
  const before = idsOf(mesh);
  tell(second!, space(97, 3));
  runFor(mesh, 3_000);
  commandOk(mesh, first!, { command: 'scale', service: 'web', replicas: 9 });
  atRest(mesh, 10_000);
  expect(counts(mesh)).toEqual([4, 1, 4]);
  expect(idsOf(mesh)).toEqual(expect.arrayContaining(before));
  const state = stateOf(hostOf(mesh, 3));
  const reasons = placementInfo(state, [...state.services.values()][0]!, '9').flatMap(
    ({ refused }) => refused,
  );
  expect(reasons).toContainEqual({ host: second!.name, filter: 'disk', reason: 'disk is 97 % full' });
  expect(listHosts(state).map(({ load }) => load?.disk?.isFull)).toEqual([undefined, true, undefined]);
  expect(answerFreshness(state).warnings).toEqual([
    `the disk of ${second!.name} is 97 % full: the host accepts no new tasks`,
  ]);
  // With free space the host takes tasks again.
  tell(second!, space(50, 50));
  runFor(mesh, 3_000);
  commandOk(mesh, first!, { command: 'scale', service: 'web', replicas: 12 });
  atRest(mesh, 10_000);
  expect(counts(mesh)).toEqual([4, 4, 4]);
});

it.each([
  [1, [2, 3]],
  [2, [3, 2]],
])(
  'a fuller disk on h%i lowers its bids long before it is full, but the spread comes first',
  (tight, expected) => {
    const mesh = readyMesh(2);
    tell(hostOf(mesh, tight), space(900, 100));
    runFor(mesh, 3_000);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 5));
    atRest(mesh, 10_000);
    expect(counts(mesh)).toEqual(expected);
  },
);
