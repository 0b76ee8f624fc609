// The real Docker Compose judges `shoal compose`: both play the scripts in habits/scripts/, and a user must see the same,
// except for what habits/differences.ts lists. `-t 'up-again:'` plays one script.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { composeAvailable } from '../../hosts/compose.ts';
import { registryAvailable } from '../../hosts/registry.ts';
import { DIFFERENCES, type Seen } from './habits/differences.ts';
import { type Played, type Player, raiseCompose, raiseShoal, SCRIPTS } from './habits/play.ts';

const needs = [await composeAvailable(), await registryAvailable()];
const missing = needs.find((need) => !need.ok);
if (missing) console.warn(`left out: the comparison with Compose, because ${missing.why}`);

const LISTED = DIFFERENCES.flatMap(({ seen }) => seen);

function differencesOf(script: string, byCompose: Played, byShoal: Played): Seen[] {
  const all = byCompose.steps.map(({ command, result }, at) => ({
    script,
    command,
    compose: result,
    shoal: byShoal.steps[at]?.result ?? 'not reached',
  }));
  return all.filter(({ compose, shoal }) => compose !== shoal);
}

/** A script with a mistake would fail in the same way with both programs, and prove nothing. */
const surprisesOf = ({ steps }: Played) =>
  steps.filter(({ verb, result }) => result.startsWith('exit 0') === (verb === 'fails'));

const sorted = (seen: Seen[]): Seen[] => seen.toSorted((a, b) => a.command.localeCompare(b.command));

it('each listed difference belongs to a script', () => {
  const names = SCRIPTS.map(({ name }) => name);
  expect(LISTED.filter(({ script }) => !names.includes(script))).toEqual([]);
});

describe.skipIf(missing)('scripts for Compose', () => {
  let compose: Player;
  let shoal: Player;

  beforeAll(async () => {
    compose = await raiseCompose();
    shoal = await raiseShoal();
  });
  afterAll(() => Promise.all([compose?.down(), shoal?.down()]));

  // Five tests run together, each with one program at a time.
  for (const { name, title } of SCRIPTS)
    it.concurrent(`${name}: ${title}`, async ({ expect }) => {
      const byCompose = await compose.play(name);
      expect(byCompose.code, byCompose.log).toBe(0);
      expect(byCompose.steps).not.toEqual([]);
      expect(surprisesOf(byCompose), byCompose.log).toEqual([]);

      const byShoal = await shoal.play(name);
      const listed = LISTED.filter(({ script }) => script === name);
      expect(sorted(differencesOf(name, byCompose, byShoal)), byShoal.log).toEqual(sorted(listed));
      expect(byShoal.code, byShoal.log).toBe(0);
    });
});
