/**
 * Plays sequences of procedures on data, and checks the laws after each step. `SHOAL_SEQUENCES=100-199` plays
 * other seeds.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isoText } from '../../../protocol/base/time.ts';
import { beginShutdown } from '../mesh/shutdown.ts';
import { newMesh } from './crm.ts';
import { fakeFileTimes } from './fakes/file-times.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';
import { folderSteps } from './sequences/folders.ts';
import { checkStatus } from './sequences/laws.ts';
import { openOracle, wallOf } from './sequences/oracle.ts';
import { adviceIn } from './sequences/reading.ts';
import { seedsOr } from './sequences/seeds.ts';
import { deploy, drawStep, STEPS, type StepName } from './sequences/steps.ts';
import { PROTECTIONS, type Protection, primaryOf, problemsIn, type Week } from './sequences/week.ts';
import { DB, FOLDER, UPLOADS } from './shop.ts';

fakeMachine();
fakeFileTimes();

const LENGTH = 16;
/** Each of the usual seeds has found a fault. */
const SEEDS = seedsOr('55,56,70,78');

async function beginWeek(
  seed: number,
  protection: Protection,
  hasBadRepository = false,
  volumes = [DB, UPLOADS],
): Promise<Week> {
  const { bed } = await newMesh(3);
  const draws = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 10 * LENGTH });
  const week: Week = {
    bed,
    protection,
    volumes,
    hasBadRepository,
    oracle: openOracle(bed),
    pick: (choices) => choices[draws.pop()! % choices.length]!,
    removed: new Set(),
    backups: [],
    announced: [],
    advice: [],
    diary: [],
    faults: [],
  };
  await deploy(week, protection);
  expect(week.oracle.present.size, week.diary.join()).toBeGreaterThan(0);
  return week;
}

async function take(week: Week, name: StepName): Promise<void> {
  const { diary, faults, advice } = week;
  diary.push(`${isoText(wallOf(week.bed)).slice(11, 19)} ${name}`);
  await STEPS[name].take(week, advice.splice(0));
  await checkStatus(week);
  if (faults.length > 0)
    expect.fail([...faults.map((fault) => `law ${fault}`), ...diary, problemsIn(week)].join('\n'));
}

it.each<[Protection, StepName[]]>([
  ['none', ['backup', 'protect', 'restore', 'cut', 'wait']],
  ['none', ['backup', 'backup', 'restoreFirst', 'restore']],
  ['manual', ['backup', 'fill', 'failover', 'restore', 'force', 'repair', 'fill']],
  ['none', ['cut', 'remove']],
  ['fenced', ['cut', 'remove']],
])('keeps the laws with the standby %s: %j', async (protection, names) => {
  const week = await beginWeek(0, protection);
  for (const name of names) await take(week, name);
});

it.each<[StepName[]]>([[['restore', 'obey']], [['cut', 'restoreLost']]])(
  'keeps the laws after the restore of one volume: %j',
  async (names) => {
    const week = await beginWeek(0, 'none', true);
    for (const name of ['backup', 'backup', 'restoreDb', ...names] as const) await take(week, name);
    expect(week.diary.at(-1)).toContain(': done');
  },
);

it.each<[Protection, StepName[], StepName, string[]]>([
  ['none', ['backup'], 'restore', ['host rm']],
  ['manual', ['cut', 'failover', 'repair'], 'revert', ['host rm']],
  ['fenced', ['cut', 'failover', 'repair'], 'revert', ['host rm', 'failover']],
])('leads away from a stalled primary with the standby %s: %j, %s', async (protection, before, last, way) => {
  const week = await beginWeek(0, protection);
  for (const name of [...before, 'fill', last] as const) await take(week, name);
  for (const command of way) {
    expect(week.diary.at(-1)).toContain(': refused');
    week.advice = adviceIn(week.diary.at(-1)!);
    expect(week.advice).toEqual([expect.stringContaining(command)]);
    for (const name of ['obey', last] as const) await take(week, name);
  }
  expect(week.diary.at(-1)).toContain(': done');
});

it.each<[Protection, StepName[], string[]]>([
  ['none', [], []],
  ['none', ['backup'], ['recover shop']],
  ['none', ['backup', 'cut', 'obey', 'repair', 'cut', 'obey', 'repair'], ['recover shop']],
  ['manual', ['backup'], ['recover shop']],
])('names the way out for a failed primary with the standby %s: %j', async (protection, before, advice) => {
  const week = await beginWeek(0, protection);
  for (const name of [...before, 'cut'] as const) await take(week, name);
  expect(week.advice).toEqual(advice);
  if (advice.length === 0) return;
  expect(problemsIn(week)).toContain('loses');
  await take(week, 'obey');
});

it('names no restore while the primary reboots', async () => {
  const week = await beginWeek(0, 'none');
  await take(week, 'backup');
  beginShutdown(week.bed.mesh, primaryOf(week)!.host);
  await play(week.bed, 1_000);
  await take(week, 'cut');
  expect(problemsIn(week)).toContain('waits-for-data');
  expect(week.advice).toEqual([]);
});

it.each(SEEDS)('moves a folder, and replaces no files of users, with seed %i', async (seed) => {
  const week = await beginWeek(seed, 'none', false, [DB, FOLDER]);
  const step = folderSteps(week);
  for (let count = 0; count < LENGTH; count++) {
    await step();
    await checkStatus(week);
    expect(week.faults, week.diary.join('\n')).toEqual([]);
    if (count % 6 === 5)
      for (const name of [week.pick(['cut', 'cutOther'] as const), 'repair'] as const) await take(week, name);
  }
});

it.each(SEEDS)('keeps the laws with seed %i', async (seed) => {
  const week = await beginWeek(seed, PROTECTIONS[seed % PROTECTIONS.length]!, seed >= 100 && seed % 3 > 0);
  for (let count = 0; count < LENGTH; count++) await take(week, drawStep(week));
});
