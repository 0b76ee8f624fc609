import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { whyNoDockerd } from '../../engine/dockerd.ts';
import { realSide } from './model-real.ts';
import type { Side } from './model-side.ts';
import { simulatedSide } from './model-simulated.ts';
import { CHAPTERS } from './model-steps.ts';
import { LIMIT_MS, type Step } from './model-words.ts';

/** The result of a step on one side. */
interface Outcome {
  told: string[];
  /** the next inventory: what the agent knows */
  inventory: string;
  /** the containers that the engine really has */
  contents: string[];
  tookMs: number;
}

async function play(side: Side, { act, tells, may = [], isBlind }: Step): Promise<Outcome> {
  const from = side.now();
  await act(side);
  const told = await side.take(tells.length, may, LIMIT_MS);
  const tookMs = side.now() - from;
  const lines = (all: string[]) => all.filter((line) => !may.includes(line));
  if (isBlind) return { told: lines(told), inventory: '', contents: [], tookMs };
  side.perform({ op: 'inventory' });
  // Other events before the inventory belong to this step, and should not be there.
  const more: string[] = [];
  while (!more.at(-1)?.startsWith('inventory')) {
    const next = await side.take(1, [], LIMIT_MS);
    if (next.length === 0) break;
    more.push(...next);
  }
  const inventory = more.pop() ?? 'no answer';
  return { told: lines([...told, ...more]), inventory, contents: await side.contents(), tookMs };
}

const without = whyNoDockerd();
const kinds = [
  { kind: 'the model', raise: async () => simulatedSide(1), why: null },
  { kind: 'dockerd', raise: realSide, why: without },
];

/** Outcomes by kind and step: those of dockerd are compared with the model's. */
const outcomes = new Map<string, Outcome>();

for (const { kind, why } of kinds) if (why) test.skip(`${kind}: ${why}`, () => undefined);

describe.each(kinds.filter(({ why }) => why === null))('$kind', ({ raise }) => {
  let side: Side;

  beforeAll(async () => {
    side = await raise();
  });

  afterAll(async () => {
    await side?.close();
  });

  describe.each(CHAPTERS)('$what', (chapter) => {
    beforeAll(async () => {
      await side.begin();
      expect(await side.take(2, [], LIMIT_MS)).toEqual(['up', 'inventory: none']);
    });

    test.each(chapter.steps)('$what', async (step) => {
      const { leastMs = 0, tells, orTells = tells } = step;
      const outcome = await play(side, step);
      const isOther = JSON.stringify(outcome.told) === JSON.stringify(orTells);
      expect(outcome.told).toEqual(isOther ? orTells : tells);
      expect(outcome.tookMs).toBeGreaterThanOrEqual(leastMs);
      const key = `${chapter.what}: ${step.what}`;
      if (!outcomes.has(key)) outcomes.set(key, outcome);
      const { inventory, contents } = outcomes.get(key) ?? outcome;
      expect({ inventory: outcome.inventory, contents: outcome.contents }).toEqual({ inventory, contents });
    });
  });
});
