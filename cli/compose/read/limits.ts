/** Limits of compose files. Within them, the time to read a project is linear in its size. */
import { ComposeError, createReport, type Report } from '../report.ts';
import type { Position } from './position.ts';

const MB = 1024 * 1024;

/** size of one compose file or file of variables */
export const MAX_FILE_BYTES = 4 * MB;
/** levels of maps and lists, and the length of a chain of `extends` or `include` */
export const MAX_LEVELS = 100;
/**
 * keys and list items of a file, and of the whole project with its aliases, `extends` and `include` written
 * out
 */
export const MAX_VALUES = 100_000;
/** text of the whole project, written out in the same way and with its files of variables */
const MAX_CHARACTERS = 16 * MB;

export const TOO_DEEP = `nested more than ${MAX_LEVELS} levels deep; look for a wrong indent or an open bracket`;
export const TOO_MANY = 'more than 100,000 keys and list items';
const WRITTEN_OUT = 'once aliases, extends and include are expanded; use fewer of them, or split the stack';

/** Ends the reading at once, with this one mistake. */
export function refuseProject(at: Position, message: string): never {
  throw new ComposeError({ ...createReport(), problems: [{ at, key: '', message }] });
}

/** Counts values and characters, and refuses the project beyond the limits. */
export function countSize(size: Report['size'], at: Position, values: number, characters: number): void {
  size.values += values;
  size.characters += characters;
  if (size.values > MAX_VALUES) refuseProject(at, `${TOO_MANY} ${WRITTEN_OUT}`);
  if (size.characters > MAX_CHARACTERS)
    refuseProject(at, `more than ${MAX_CHARACTERS / MB} MB of text ${WRITTEN_OUT}`);
}
