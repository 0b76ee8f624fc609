// The real Docker Compose judges `shoal compose`: both play the scripts in habits/scripts/ and generated
// ones, and a user must see the same, except for what habits/differences.ts allows. `-t 'up-again:'` plays
// one script.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { composeAvailable } from '../../hosts/compose.ts';
import { registryAvailable } from '../../hosts/registry.ts';
import { compare, faultText } from './habits/compare.ts';
import { DIFFERENCES } from './habits/differences.ts';
import { generate, type Sequence, scriptOf } from './habits/generate.ts';
import { type Played, type Player, raiseCompose, raiseShoal, SCRIPTS } from './habits/play.ts';
import { shrink } from './habits/shrink.ts';
import { factOf } from './habits/steps.ts';

const FIRST_SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);
const SEQUENCES = Number(process.env.SHOAL_TEST_SEQUENCES ?? 5);

const needs = [await composeAvailable(), await registryAvailable()];
const missing = needs.find((need) => !need.ok);
if (missing) console.warn(`left out: the comparison with Compose, because ${missing.why}`);

/** A script with a mistake would fail in the same way with both programs, and prove nothing. */
const surprisesOf = ({ steps }: Played) =>
  steps.filter((step) => (factOf(step, 'exit') === '0') === (step.verb === 'fails'));

it('each stated difference occurs in a script', () => {
  const names = SCRIPTS.map(({ name }) => name);
  for (const { says, scripts } of DIFFERENCES) {
    expect(scripts, says).not.toEqual([]);
    expect(names, says).toEqual(expect.arrayContaining(scripts));
  }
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
  for (const script of SCRIPTS)
    it.concurrent(`${script.name}: ${/^# (.*)/.exec(script.text)?.[1]}`, async ({ expect }) => {
      const byCompose = await compose.play(script);
      expect(byCompose.code, byCompose.log).toBe(0);
      expect(byCompose.steps).not.toEqual([]);
      expect(surprisesOf(byCompose), byCompose.log).toEqual([]);

      const byShoal = await shoal.play(script);
      const { faults, stated } = compare(byCompose.steps, byShoal.steps, 'fixed');
      expect(faults.map(faultText), byShoal.log).toEqual([]);
      expect(stated).toEqual(new Set(DIFFERENCES.filter(({ scripts }) => scripts.includes(script.name))));
      expect(byShoal.code, byShoal.log).toBe(0);
    });

  let projects = 0;

  async function judge(sequence: Sequence) {
    const script = { name: `generated-${projects++}-project`, text: scriptOf(sequence) };
    const [byCompose, byShoal] = await Promise.all([compose.play(script), shoal.play(script)]);
    expect(byCompose.steps, byCompose.log).toHaveLength(sequence.steps.length);
    return { ...compare(byCompose.steps, byShoal.steps, 'generated'), log: byShoal.log };
  }

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++)
    it.concurrent(`seed ${seed}: a generated sequence`, async ({ expect }) => {
      const sequence = generate(seed);
      const { faults, compared, log } = await judge(sequence);
      const [first] = faults;
      let shown = { ...sequence, steps: sequence.steps.slice(0, compared) };
      if (first && process.env.SHOAL_TEST_SHRINK)
        shown = await shrink(shown, async (smaller) => {
          const again = await judge(smaller);
          return again.faults.some(({ command, fact }) => command === first.command && fact === first.fact);
        });
      expect(faults.map(faultText), `${log}\n${scriptOf(shown)}`).toEqual([]);
    });
});
