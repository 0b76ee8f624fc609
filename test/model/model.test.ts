import { describe, expect, test } from 'vitest';
import { replay } from './replay.ts';
import { search, setUpSpin } from './spin.ts';

const LONG = process.env.SHOAL_MODEL === 'long';
const why = await setUpSpin('tcc', ...(LONG ? (['gcc'] as const) : []));
const HELD = ['HELD', 'SUSPICIONS=1', 'CRASHES=0'];
const ODD = [...HELD, 'DEATHS=1', 'ODD', 'PORT'];
const CRASH = ['HELD', 'SUSPICIONS=1', 'CRASHES=1'];
const PAIR = ['PAIR', 'HELD', 'SINGLY', 'SUSPICIONS=1', 'CRASHES=1'];

/**
 * Searches with their exact number of states. After a change of the model, update the numbers here and in README.md.
 */
const WHOLE = [
  { states: 16_547, name: 'an open slot, no fault', switches: ['SUSPICIONS=0', 'CRASHES=0'] },
  { states: 345_069, name: 'an open slot, a false suspicion', switches: ['SUSPICIONS=1', 'CRASHES=0'] },
  { states: 220_133, name: 'three false suspicions', switches: ['HELD', 'SUSPICIONS=3', 'CRASHES=0'] },
  {
    states: 3_609,
    name: 'a false suspicion, slow and unreachable hosts',
    switches: [...HELD, 'ODD', 'PORT'],
  },
  { states: 67_929, name: 'a suspicion and a death', switches: [...HELD, 'DEATHS=1'] },
  { states: 164_563, name: 'a power cut', switches: ['HELD', 'SUSPICIONS=0', 'CRASHES=1'] },
  { states: 74_224, name: 'two hosts, rows one by one', switches: [...PAIR, 'DEATHS=1'] },
  {
    states: 14_916,
    name: 'two hosts, two versions, a suspicion',
    switches: ['PAIR', 'GENERATIONS=2', ...HELD],
  },
  {
    states: 286_923,
    name: 'two hosts, two versions, a power cut',
    switches: ['PAIR', 'GENERATIONS=2', 'HELD', 'SUSPICIONS=0'],
  },
];
/** searches for runs that go round in circles, with or without writing */
const ENDING = [
  { name: 'an open slot', switches: ['SUSPICIONS=0', 'CRASHES=0'] },
  { name: 'two false suspicions', switches: ['HELD', 'SUSPICIONS=2', 'CRASHES=0'] },
];
const LARGER = [
  { name: 'a suspicion and a power cut', switches: CRASH },
  { name: 'two versions', switches: ['HELD', 'GENERATIONS=2', 'SUSPICIONS=0', 'CRASHES=0'] },
  {
    name: 'two hosts, two suspicions, two power cuts, a death',
    switches: ['PAIR', 'HELD', 'SUSPICIONS=2', 'CRASHES=2', 'DEATHS=1'],
  },
];

/** rules to remove, each with the promise that must break without it */
const MISSING = [
  { rule: 'RUN_STATE', switches: [...HELD, 'DEATHS=1'], breaks: 'beside', isReplayed: true },
  { rule: 'TERM', switches: HELD, breaks: 'original', isReplayed: true },
  { rule: 'RAISED_TERM', switches: [...HELD, 'COUNTED'], breaks: 'settles', isReplayed: true },
  { rule: 'RENEWED_BIDS', switches: PAIR, breaks: 'original', isReplayed: true },
  { rule: 'BOOT_IDS', switches: CRASH, breaks: 'served', isReplayed: true },
  { rule: 'RESPECT', switches: HELD, breaks: 'settles', isReplayed: true },
  { rule: 'STOPPING', switches: HELD, breaks: 'one', isReplayed: true },
  { rule: 'KEPT_ROWS', switches: [...HELD, 'COUNTED'], breaks: 'original', isReplayed: true },
  // Remove both rules, since each of them makes up for the other.
  {
    rule: 'VOIDING',
    switches: ['SUSPICIONS=1', 'CRASHES=0', 'WITHOUT_RENEWED_BIDS'],
    breaks: 'original',
    isReplayed: false,
  },
  { rule: 'HEALTH', switches: ODD, breaks: 'served', isReplayed: true },
  { rule: 'REACHING', switches: ODD, breaks: 'served', isReplayed: false },
];

describe.skipIf(why !== null)(
  why === null ? 'the auction in every order of events' : `left out: ${why}`,
  () => {
    const trails = new Map<string, string[]>();

    test.concurrent.each(WHOLE)(
      'keeps its promises: $name',
      { timeout: 300_000 },
      async ({ states, switches }) => {
        expect(await search(switches)).toEqual({ states, broken: null, steps: [] });
      },
    );

    test.concurrent.each(ENDING)('every run ends: $name', { timeout: 300_000 }, async ({ switches }) => {
      expect(await search(switches, 'ends')).toMatchObject({ broken: null, steps: [] });
    });

    test.runIf(LONG).each(LARGER)('keeps its promises: $name', { timeout: 900_000 }, async ({ switches }) => {
      expect(await search(switches, 'large')).toMatchObject({ broken: null, steps: [] });
    });

    test.concurrent.each(MISSING)(
      'without $rule the promise "$breaks" breaks',
      { timeout: 300_000 },
      async (missing) => {
        const found = await search([...missing.switches, `WITHOUT_${missing.rule}`], 'breadth');
        expect(found.broken).toBe(missing.breaks);
        expect(found.steps.length).toBeGreaterThan(0);
        trails.set(missing.rule, found.steps);
      },
    );

    test.each(MISSING.filter(({ isReplayed }) => isReplayed))(
      'the core keeps the promise that the model without $rule breaks',
      { timeout: 120_000 },
      ({ rule, switches }) => {
        const trail = trails.get(rule);
        if (!trail) throw new Error(`there is no trail without ${rule}: the search before has failed`);
        const has = (verb: string): boolean => trail.some((step) => step.startsWith(verb));
        const options = { hasPort: rule !== 'BOOT_IDS', isPair: switches.includes('PAIR') };
        const { original, holders, longestGapMs } = replay(trail, options);
        expect(holders).toHaveLength(1);
        if (!has('crash')) expect(holders).toEqual([original]);
        expect(longestGapMs).toBeLessThan(has('crash') ? 30_000 : has('die') ? 5_000 : 50);
      },
    );
  },
);
