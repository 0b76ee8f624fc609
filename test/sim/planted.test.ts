/** Keeps the planted bugs usable. The long topic `searches` checks that the simulator catches them. */
import { describe, expect, it } from 'vitest';
import { readBugs } from '../../sim/planted/bugs.ts';
import { applyPatch, copyTree, removeCopy } from '../../sim/planted/copy.ts';

describe('planted bugs', () => {
  it('at least 30 exist, and 15 of them need two hosts and an ordering', () => {
    const bugs = readBugs();
    expect(bugs.length).toBeGreaterThanOrEqual(30);
    expect(bugs.filter(({ needsOrdering }) => needsOrdering).length).toBeGreaterThanOrEqual(15);
  });

  it('all apply to the present code', () => {
    const copy = copyTree();
    for (const bug of readBugs()) applyPatch(copy, bug.file, true);
    removeCopy(copy);
  }, 60_000);
});
