import { describe, expect, it } from 'vitest';
import { type Bug, readBugs } from '../../../sim/planted/bugs.ts';
import { applyPatch, copyTree, removeCopy } from '../../../sim/planted/copy.ts';
import { hunt } from '../../../sim/planted/hunt.ts';
import { invariantOf } from '../../../sim/run/verdict.ts';

/**
 * Bugs that few seeds find, each with the invariant that must break. `npm run sim:planted` looks for all
 * bugs.
 */
const QUICK: Record<string, string> = {
  'floor-ignored': 'no void rows are held',
  'incarnation-reused': 'each agent start takes a new incarnation',
  'no-bid-delay': 'a bid wins only after its delay',
  'pulling-without-claim': 'no step of the core fails',
};
const SEEDS = 15;

function plant(bug: Bug): string {
  const copy = copyTree();
  applyPatch(copy, bug.file);
  return copy;
}

describe('planted bugs', () => {
  it.concurrent.each(readBugs(Object.keys(QUICK)))('$name is caught: $breaks', async (bug) => {
    const copy = plant(bug);
    try {
      const { caught } = await hunt(copy, 0, SEEDS, { seeds: [], invariants: [] });
      expect(invariantOf(caught?.fault ?? 'nothing')).toBe(QUICK[bug.name]);
    } finally {
      removeCopy(copy);
    }
  });
});
