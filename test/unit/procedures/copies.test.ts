/**
 * Plays sequences on the copies of one volume, and checks the law of copies after each step.
 * `SHOAL_SEQUENCES=100-199` plays other seeds.
 */
import { expect, it } from 'vitest';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { isoText } from '../../../protocol/base/time.ts';
import { newMesh } from './crm.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { fakeMachine, PROJECTS } from './fakes/machine.ts';
import { play } from './mesh.ts';
import { faultsOf, hostsOf, ownFilesOf, problemsOn, type Scene, STOP_MS } from './sequences/copies.ts';
import { COPY_STEPS, type CopyStep, deploy, drawCopyStep, drawTaskStep } from './sequences/copy-steps.ts';
import { openLedger, writingHosts } from './sequences/ledger.ts';
import { wallOf, writersOf } from './sequences/oracle.ts';
import { seedsOr } from './sequences/seeds.ts';
import type { Protection } from './sequences/week.ts';
import { DB } from './shop.ts';

fakeMachine();
fakeFileTimes();

const LENGTH = 14;
const SEEDS = seedsOr('1-10');

/**
 * `named` and `anonymous`: a volume of Docker; `fenced`: one with a standby; otherwise the folder of a
 * project with `./data`
 */
type Data = 'named' | 'anonymous' | 'fenced' | (typeof PROJECTS)[number];

async function begin(seed: number, data: Data): Promise<Scene> {
  const { bed } = await newMesh(3, { seed });
  const random = createRandom(seed);
  const volume = PROJECTS.includes(data) ? `${data}/data` : DB;
  const protection: Protection = data === 'fenced' ? 'fenced' : 'none';
  const scene: Scene = {
    bed,
    volume,
    isAnonymous: data === 'anonymous',
    replicas: 1,
    protection,
    ledger: openLedger(bed, () => scene.volume),
    pick: (choices) => choices[randomBelow(random, choices.length)]!,
    hasReader: false,
    hasBackup: false,
    cutOff: null,
    deleted: new Set(),
    givenUp: new Set(),
    announced: [],
    diary: [`the data is ${volume}, with the standby ${protection}`],
  };
  for (const { docker } of hostsOf(scene)) docker.stopMs = STOP_MS;
  await deploy(scene, scene.pick(hostsOf(scene)));
  await play(bed, 60_000, () => scene.ledger.writes.length > 0);
  expect(scene.ledger.writes, scene.diary.join('\n')).not.toEqual([]);
  if (scene.isAnonymous) scene.volume = writersOf(bed)[0]!.container.volumes[0]!;
  return scene;
}

async function take(scene: Scene, name: CopyStep): Promise<void> {
  const { diary } = scene;
  diary.push(`${isoText(wallOf(scene.bed)).slice(11, 19)} ${name}`);
  const step = COPY_STEPS[name];
  const ownFiles = step.keepsContainers ? ownFilesOf(scene) : new Set<number>();
  await step.take(scene);
  const faults = await faultsOf(scene, ownFiles);
  if (faults.length > 0)
    expect.fail(
      [...faults.map((fault) => `law ${fault}`), ...diary, problemsOn(hostsOf(scene)[0]!)].join('\n'),
    );
}

it.each<[string, Data, CopyStep[]]>([
  ['a deploy on a cut-off host', 'named', ['move', 'cutOffOther', 'move', 'addReader', 'heal']],
  ['a removal on a cut-off host', 'named', ['move', 'cutOffCopy', 'move', 'removeCutOff', 'heal']],
  ['an update below /usr', '/usr/local/src/shop', ['deploy', 'deploy', 'cutOffWriter', 'heal']],
  ['the choice of an old copy', 'named', ['move', 'use']],
  ['a choice during a restart', 'named', ['move', 'useWhileRestarting']],
  ['a choice while the task is scaled down', 'named', ['move', 'useWhileScalingDown']],
  ['a move and a deploy while the task stops', 'named', ['moveWhileScalingDown', 'deployWhileRemoving']],
  ['a choice on each side of a partition', 'named', ['move', 'cutOffCopy', 'useCutOff', 'move', 'heal']],
  ['the loss of the host with an anonymous volume', 'anonymous', ['cutOffWriter', 'heal']],
  ['drains of an anonymous volume', 'anonymous', ['drain', 'drain', 'drain']],
  ['moves of an anonymous volume', 'anonymous', ['move', 'deploy', 'moveBack', 'removeCopy', 'move', 'use']],
  ['restores of an anonymous volume', 'anonymous', ['backup', 'restore', 'move', 'restore']],
  ['a crash and a reboot', 'named', ['crash', 'reboot']],
  ['a cancelled move', 'named', ['cancelMove', 'crash', 'move', 'cancelMove']],
  ['a scale to several replicas', 'named', ['scale', 'deploy', 'crash', 'move']],
  ['a restore of a fenced volume', 'fenced', ['backup', 'restore', 'restore', 'restore']],
  ['a move onto a changed copy', 'named', ['move', 'outsider', 'moveBack']],
  [
    'a move onto a copy that a slow clock has dated',
    'named',
    ['move', 'setClocksBack', 'outsider', 'moveBack'],
  ],
  ['a move onto a copy that changes meanwhile', 'named', ['move', 'moveOntoOutsider']],
])('keeps the law of copies after %s', async (_, data, names) => {
  const scene = await begin(1, data);
  for (const name of names) await take(scene, name);
});

it('starts the new writer as soon as the stopping one has ended', async () => {
  const scene = await begin(1, 'named');
  await take(scene, 'move');
  const from = scene.ledger.writes.length - 1;
  await take(scene, 'useWhileScalingDown');
  const times = scene.ledger.writes.slice(from).map(({ at }) => at);
  const pauses = times.slice(1).map((at, index) => at - times[index]!);
  expect(Math.max(...pauses)).toBeLessThan(3_000);
});

it('moves back onto an unchanged copy, also after its clock was set back', async () => {
  const scene = await begin(1, 'named');
  const first = writingHosts(scene.bed);
  for (const name of ['move', 'setClocksBack', 'moveBack'] as const) await take(scene, name);
  expect(writingHosts(scene.bed)[0] === first[0], scene.diary.join('\n')).toBe(true);
});

it.each(SEEDS)('keeps the law of copies with seed %i', async (seed) => {
  const folder = PROJECTS[Math.floor(seed / 2) % PROJECTS.length]!;
  const scene = await begin(seed, seed % 2 === 1 ? folder : seed % 6 === 0 ? 'fenced' : 'named');
  for (let count = 0; count < LENGTH; count++) await take(scene, drawCopyStep(scene));
  if (scene.cutOff) await take(scene, 'heal');
});

it.each(seedsOr('1-3'))('keeps the law of copies for an anonymous volume with seed %i', async (seed) => {
  const scene = await begin(seed, 'anonymous');
  for (let count = 0; count < LENGTH; count++) await take(scene, drawCopyStep(scene));
  if (scene.cutOff) await take(scene, 'heal');
});

it.each(seedsOr('1-3'))('keeps the law of copies for replicas and containers with seed %i', async (seed) => {
  const scene = await begin(seed, seed % 3 === 0 ? 'anonymous' : 'named');
  for (let count = 0; count < LENGTH; count++) await take(scene, drawTaskStep(scene));
});
