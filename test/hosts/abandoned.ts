// Finds the beds that killed tests have left.
import { globSync } from 'node:fs';
import { dirname } from 'node:path';
import { BEDS_DIR, type BedState, load } from './state.ts';
import { startTicksOf } from './teardown.ts';

/**
 * True if the test that raised a bed has ended. A bed of `npm run hosts` stays until its user takes it down.
 */
export const isAbandoned = ({ isOfTest, owner }: Pick<BedState, 'isOfTest' | 'owner'>): boolean =>
  isOfTest === true && startTicksOf(owner.pid) !== owner.startTicks;

/**
 * Yields the names of abandoned beds. Each is checked when its turn comes, since another run may have taken
 * its name.
 */
export function* abandonedBeds(): Generator<string> {
  for (const name of globSync('*/bed.json', { cwd: BEDS_DIR }).map((file) => dirname(file))) {
    try {
      if (isAbandoned(load(name))) yield name;
    } catch {
      // Its owner has just taken it down.
    }
  }
}
