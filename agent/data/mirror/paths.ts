/**
 * The files in the folder of one mirror, which the code calls `home`. Complete copies are numbered in rising
 * order.
 */
import { join } from 'node:path';

export const mirrorDataPath = (home: string): string => join(home, 'data');

/** The index describes the complete copy with this number. */
export const mirrorIndexFile = (home: string, number: number): string => join(home, `index-${number}`);

/** The journal has the blocks that the copy with this number has and the copy before it lacks. */
export const mirrorJournalFile = (home: string, number: number): string => join(home, `journal-${number}`);
