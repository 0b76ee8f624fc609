/** Plays sequences of procedures on data, and checks the laws after each step. `SHOAL_SEQUENCES=100-199` plays other seeds. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isoText } from '../../../protocol/base/time.ts';
import { newMesh } from './crm.ts';
import { fakeMachine } from './fakes/machine.ts';
import { checkStatus } from './sequences/laws.ts';
import { openOracle, wallOf } from './sequences/oracle.ts';
import { deploy, drawStep, STEPS, type StepName } from './sequences/steps.ts';
import { PROTECTIONS, type Protection, problemsIn, type Week } from './sequences/week.ts';

fakeMachine();

const LENGTH = 16;
/** Each of the usual seeds has found a fault. */
const SEEDS = (process.env['SHOAL_SEQUENCES'] ?? '55,56,70,78').split(',').flatMap((range) => {
  const [first = 0, last = first] = range.split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
});

async function beginWeek(seed: number, protection: Protection): Promise<Week> {
  const { bed } = await newMesh(3);
  const draws = fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 10 * LENGTH });
  const week: Week = {
    bed,
    protection,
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

it.each(SEEDS)('keeps the laws with seed %i', async (seed) => {
  const week = await beginWeek(seed, PROTECTIONS[seed % PROTECTIONS.length]!);
  for (let count = 0; count < LENGTH; count++) await take(week, drawStep(week));
});
