/**
 * Removes each rule from the model, and replays the failure on the core. The whole searches are in the long
 * topic `searches`.
 */
import { describe, expect, test } from 'vitest';
import { replay } from './replay.ts';
import { search, setUpSpin } from './spin.ts';
import { CRASH, HELD, ODD, PAIR, STUCK } from './switches.ts';

const why = await setUpSpin('tcc');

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
  { rule: 'EXPIRY', switches: STUCK, breaks: 'filled', isReplayed: false },
  { rule: 'HEALTH', switches: ODD, breaks: 'served', isReplayed: true },
  { rule: 'REACHING', switches: ODD, breaks: 'served', isReplayed: false },
];

describe.skipIf(why !== null)(why === null ? 'each rule of the auction' : `left out: ${why}`, () => {
  const trails = new Map<string, string[]>();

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
});
