/** No task goes on writing to a copy of a volume after an operator has chosen another (rule F5). */
import { expect, it } from 'vitest';
import { running } from '../../../../../sim/engine/engine.ts';
import type { Host } from '../../../../../sim/machine/host.ts';
import { commandOk, deploy, heal, runFor, serviceSpec, split } from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../../scenario.ts';

const SEEDS = [1, 2, 3];
const DATA = { Type: 'volume', Source: 'data', Target: '/data' };

const specWith = (Mounts: object[]) =>
  serviceSpec('db', 1, { TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts } } });

/**
 * The task runs on `first`. The host `next` has a copy too, but cannot pull the image, so no successor
 * starts.
 */
function meshWith(seed: number, mounts: object[]) {
  const mesh = readyMesh(3, { seed });
  deploy(mesh, hostOf(mesh, 1 + (seed % 3)), specWith(mounts));
  atRest(mesh, 10_000);
  const first = mesh.hosts.find(({ engine }) => running(engine).length > 0)!;
  const others = mesh.hosts.filter((host) => host !== first);
  const next = others[seed % 2]!;
  next.engine.volumes.set('data', 0);
  next.engine.images.clear();
  next.engine.trouble.registryDown = true;
  const use = ({ name }: Host) =>
    commandOk(mesh, others[0]!, {
      command: 'useVolume',
      volume: 'data',
      host: name,
      isThere: true,
      confirm: 'all',
    });
  return { mesh, first, next, others, use };
}

it.each(SEEDS.flatMap((seed) => [false, true].map((isCut) => ({ seed, isCut }))))(
  'a writer stops without a successor, and returns if its copy is chosen again (seed $seed, cut off: $isCut)',
  ({ seed, isCut }) => {
    const { mesh, first, next, others, use } = meshWith(seed, [DATA]);
    if (isCut) split(mesh, [first], others);
    runFor(mesh, seed * 7_000);
    use(next);
    heal(mesh);
    runFor(mesh, isCut ? 20_000 : 5_000);
    expect(runningOn(first)).toEqual([]);
    use(first);
    runFor(mesh, 60_000);
    expect(runningOn(first)).toHaveLength(1);
  },
);

it.each([
  ['only reads the volume', [{ ...DATA, ReadOnly: true }]],
  ['does not mount the volume yet', []],
])('a task that %s serves until it is replaced', (_, mounts) => {
  const { mesh, first, next, use } = meshWith(1, mounts);
  const before = runningOn(first);
  use(next);
  runFor(mesh, 2_000);
  deploy(mesh, next, specWith([DATA]));
  runFor(mesh, 10_000);
  expect(runningOn(first)).toEqual(before);
});

/** The old writer does not end, as on a host whose engine hangs. */
function meshWithStubbornWriter(isCut: boolean) {
  const { mesh, first, next, others, use } = meshWith(1, [DATA]);
  next.engine.trouble.registryDown = false;
  first.engine.trouble.hangs = true;
  if (isCut) split(mesh, [first], others);
  runFor(mesh, 20_000);
  use(next);
  runFor(mesh, 25_000);
  return { mesh, next };
}

it('the new writer waits for a live old one, but no longer than that may take to stop', () => {
  const { mesh, next } = meshWithStubbornWriter(false);
  expect(runningOn(next)).toEqual([]);
  runFor(mesh, 30_000);
  expect(runningOn(next)).toHaveLength(1);
});

it('the new writer does not wait for a host that has failed', () => {
  expect(runningOn(meshWithStubbornWriter(true).next)).toHaveLength(1);
});
