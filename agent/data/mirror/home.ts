/** The files in the folder of one mirror, which the code calls `home`. Complete copies are numbered in rising order. */
import { join } from 'node:path';

export const dataIn = (home: string): string => join(home, 'data');

/** The index describes the complete copy with this number. */
export const indexIn = (home: string, number: number): string => join(home, `index-${number}`);

/** The journal has the blocks that the copy with this number has and the copy before it lacks. */
export const journalIn = (home: string, number: number): string => join(home, `journal-${number}`);
