/** Searches all states of the auction's model. */
import { describe, expect, test } from 'vitest';
import { search, setUpSpin } from '../../model/spin.ts';
import { CRASH, HELD, PAIR, STUCK } from '../../model/switches.ts';

const LONG = process.env.SHOAL_MODEL === 'long';
const why = await setUpSpin('tcc', ...(LONG ? (['gcc'] as const) : []));

/**
 * Searches with their exact number of states. After a change of the model, update the numbers here and in
 * test/model/README.md.
 */
const WHOLE = [
  { states: 15_122, name: 'an open slot, no fault', switches: ['SUSPICIONS=0', 'CRASHES=0'] },
  { states: 332_684, name: 'an open slot, a false suspicion', switches: ['SUSPICIONS=1', 'CRASHES=0'] },
  { states: 218_143, name: 'three false suspicions', switches: ['HELD', 'SUSPICIONS=3', 'CRASHES=0'] },
  {
    states: 3_609,
    name: 'a false suspicion, slow and unreachable hosts',
    switches: [...HELD, 'ODD', 'PORT'],
  },
  { states: 61_595, name: 'a suspicion and a death', switches: [...HELD, 'DEATHS=1'] },
  { states: 156_615, name: 'a power cut', switches: ['HELD', 'SUSPICIONS=0', 'CRASHES=1'] },
  { states: 74_008, name: 'two hosts, rows one by one', switches: [...PAIR, 'DEATHS=1'] },
  {
    states: 14_111,
    name: 'two hosts, two versions, a suspicion',
    switches: ['PAIR', 'GENERATIONS=2', ...HELD],
  },
  {
    states: 273_506,
    name: 'two hosts, two versions, a power cut',
    switches: ['PAIR', 'GENERATIONS=2', 'HELD', 'SUSPICIONS=0'],
  },
  {
    states: 64_618,
    name: 'bids of slow hosts expire',
    switches: ['SUSPICIONS=0', 'CRASHES=0', 'EXPIRIES=2'],
  },
  {
    states: 21_402,
    name: 'two false suspicions, and a bid expires',
    switches: ['HELD', 'SUSPICIONS=2', 'CRASHES=0', 'EXPIRIES=1'],
  },
  { states: 34_025, name: 'a stuck bidder and a slow one', switches: [...STUCK, 'EXPIRIES=1'] },
  {
    states: 217_002,
    name: 'a stuck bidder and a power cut',
    switches: ['STUCK', 'HELD', 'SUSPICIONS=0', 'CRASHES=1'],
  },
];
/** searches for runs that go round in circles, with or without writing */
const ENDING = [
  { name: 'an open slot', switches: ['SUSPICIONS=0', 'CRASHES=0'] },
  { name: 'two false suspicions', switches: ['HELD', 'SUSPICIONS=2', 'CRASHES=0'] },
  { name: 'a stuck bidder and a slow one', switches: [...STUCK, 'EXPIRIES=1'] },
];
const LARGER = [
  { name: 'a suspicion and a power cut', switches: CRASH },
  { name: 'two versions', switches: ['HELD', 'GENERATIONS=2', 'SUSPICIONS=0', 'CRASHES=0'] },
  {
    name: 'two hosts, two suspicions, two power cuts, a death',
    switches: ['PAIR', 'HELD', 'SUSPICIONS=2', 'CRASHES=2', 'DEATHS=1'],
  },
];

describe.skipIf(why !== null)(
  why === null ? 'the auction in every order of events' : `left out: ${why}`,
  () => {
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
  },
);
