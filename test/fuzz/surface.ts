/** The declaration of a surface: one of shoal's parsers, with the code that uses what it has read. */
import { existsSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Random } from '../../protocol/base/random.ts';

export interface Surface {
  /** number of inputs that go to one target, so that an input meets what earlier ones have left */
  round: number;
  /** `index`: the position in the round, for counters that must rise */
  make(random: Random, index: number): Uint8Array;
  open(): Target;
}

/** Each function throws if it has found a fault. */
export interface Target {
  /** true: the input was taken; false: it was refused */
  give(input: Uint8Array): boolean | Promise<boolean>;
  /** looks for faults that show only later */
  finish?(): void;
  close?(): void;
}

/** Targets keep their files in memory where Linux offers that. */
const PREFIX = join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), `shoal-fuzz-${process.pid}-`);

export const makeFolder = (): string => mkdtempSync(PREFIX);

/** Removes the folders of targets that were ended in the middle of a round. */
export function removeFolders(): void {
  for (const folder of globSync(`${PREFIX}*`)) rmSync(folder, { recursive: true });
}

/**
 * Returns false, the answer of `give` to a refusal. Throws unless the refusal is one line that was written
 * for people.
 */
export function refused(why: string): false {
  if (/^[^\n\r]+$/.test(why) && !RUNTIME_WORDS.test(why)) return false;
  throw new Error(`not a refusal of one line: ${JSON.stringify(why.slice(0, 300))}`);
}

/** Messages of the runtime. In a refusal they show that a value was used before it was checked. */
const RUNTIME_WORDS =
  /Cannot (read|convert|destructure)|is not (a function|iterable)|call stack size|Invalid (time|array)/;
