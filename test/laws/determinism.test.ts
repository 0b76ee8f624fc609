/**
 * The core is a function of its inputs. This test plays whole simulated meshes with faults and records each
 * step of every core, without real clocks and random numbers. Then it gives each core the same inputs again
 * and expects the same effects.
 */
import { beforeEach, describe, expect, test, vi } from 'vitest';
import type * as Agent from '../../protocol/agent.ts';
import type { Effect } from '../../protocol/base/effect.ts';
import type { Input } from '../../protocol/base/input.ts';
import type { State } from '../../protocol/base/state.ts';
import { play } from '../../sim/run/run.ts';
import { withoutAmbient } from '../../sim/world/guard.ts';

interface Recording {
  start: Parameters<typeof Agent.createCoreState>;
  steps: { input: Input; effects: string }[];
}

/** Writes values exactly that JSON would leave out or mix up. */
const exact = vi.hoisted(() => (_key: string, value: unknown): unknown => {
  if (ArrayBuffer.isView(value))
    return {
      [value.constructor.name]: Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('hex'),
    };
  if (value instanceof Map || value instanceof Set) return { [value.constructor.name]: [...value] };
  return value === undefined || typeof value === 'number' ? { [typeof value]: String(value) } : value;
});

const recordings = vi.hoisted((): Map<State, Recording> => new Map());
/** Errors that steps threw. The loop survives them, but this test must not. */
const failures = vi.hoisted((): unknown[] => []);

vi.mock('../../protocol/agent.ts', async (original) => {
  const actual = await original<typeof Agent>();
  return {
    ...actual,
    createCoreState: (...start: Parameters<typeof Agent.createCoreState>): State => {
      const [config, restored, ...given] = start;
      const kept: Recording['start'] = [structuredClone(config), structuredClone(restored), ...given];
      const state = withoutAmbient(() => actual.createCoreState(...start), 'none');
      recordings.set(state, { start: kept, steps: [] });
      return state;
    },
    step: (state: State, input: Input): Effect[] => {
      const kept = structuredClone(input);
      const effects = withoutAmbient(() => noted(() => actual.step(state, input)), 'none');
      recordings.get(state)?.steps.push({ input: kept, effects: JSON.stringify(effects, exact) });
      return effects;
    },
  };
});

function noted<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    failures.push(error);
    throw error;
  }
}

const { createCoreState, step } = await vi.importActual<typeof Agent>('../../protocol/agent.ts');

/** The first step at which a core does something else than in the recording, or null. */
function firstDifference({ start, steps }: Recording, stepAgain = step): string | null {
  const state = withoutAmbient(() => createCoreState(...start), 'none');
  for (const [i, { input, effects }] of steps.entries()) {
    const again = withoutAmbient(() => stepAgain(state, structuredClone(input)), 'none');
    if (JSON.stringify(again, exact) !== effects)
      return `step ${i} of ${steps.length}: ${input.kind} at ${input.now}`;
  }
  return null;
}

beforeEach(() => {
  recordings.clear();
  failures.splice(0);
});

/**
 * Seeds of small meshes with many faults: power losses, partitions, full disks, frozen and stalled agents,
 * ended containers.
 */
const SEEDS = [3, 23, 36];

test.each(SEEDS)('every core of simulated mesh %i repeats its effects for the same inputs', (seed) => {
  play(seed, { chaosMs: 30_000 });
  expect(failures).toEqual([]);
  expect(recordings.size).toBeGreaterThan(1);
  const steps = [...recordings.values()].reduce((sum, recording) => sum + recording.steps.length, 0);
  expect(steps).toBeGreaterThan(400);
  expect([...recordings.values()].map((recording) => firstDifference(recording))).toEqual(
    [...recordings].map(() => null),
  );
});

test('a simulated mesh ends the same when it is played again', () => {
  const ends = [1, 2].map(() => {
    const { digest, settledMs, timeline } = play(SEEDS[0]!);
    return { digest, settledMs, timeline };
  });
  expect(ends[0]).toEqual(ends[1]);
});

test('a core that keeps anything outside its state is noticed', () => {
  play(SEEDS[0]!);
  let count = 0;
  const forgetful: typeof step = (state, input) => {
    const effects = step(state, input);
    return ++count > 100 ? effects.slice(1) : effects;
  };
  expect([...recordings.values()].map((recording) => firstDifference(recording, forgetful))).toContainEqual(
    expect.stringMatching(/^step \d+ of/),
  );
});

describe('the guard', () => {
  test.each<[string, () => unknown]>([
    ['Date', () => Date.now()],
    ['Date', () => new Date()],
    ['random', () => Math.random()],
    ['now', () => performance.now()],
    ['setTimeout', () => setTimeout(() => undefined, 0)],
    ['queueMicrotask', () => queueMicrotask(() => undefined)],
    ['randomUUID', () => crypto.randomUUID()],
  ])('throws at %s (%#)', (name, use) => {
    expect(() => withoutAmbient(use, 'none')).toThrow(`a run used ${name}`);
  });

  test('puts all globals back, also after an exception', () => {
    const before = [Date, Math.random, performance.now, setTimeout, queueMicrotask, process.hrtime];
    expect(() => withoutAmbient(() => new Date(), 'none')).toThrow();
    expect([Date, Math.random, performance.now, setTimeout, queueMicrotask, process.hrtime]).toEqual(before);
    expect(crypto.randomUUID()).toMatch(/^[0-9a-f-]{36}$/);
  });
});
