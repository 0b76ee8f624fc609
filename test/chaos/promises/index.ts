// The eight guarantees of docs/reference/limits.md. Each checker returns one sentence for each breach.
import type { History } from '../history.ts';
import { adviceEndsTrouble, adviceWorks } from './advice.ts';
import { rightAnswers } from './answers.ts';
import { commandsEnd, trueExitCodes } from './exit-codes.ts';
import { troublesEnd, trueGreen } from './green.ts';
import { locksHold } from './locks.ts';
import { noSilentLoss } from './losses.ts';
import { oneWriter } from './one-writer.ts';
import { nothingPilesUp } from './piles.ts';

interface Checker {
  promise: string;
  /** A breach of it is final. The others may come true during the calm. */
  isFinal?: true;
  check(history: History): string[];
}

const CHECKERS: readonly Checker[] = [
  { promise: '1. No acknowledged order is lost in silence', check: noSilentLoss },
  { promise: '2. Every answer comes from the service that was asked', check: rightAnswers, isFinal: true },
  { promise: '3. Two copies of a database never acknowledge at once', check: oneWriter, isFinal: true },
  { promise: '4. Green is true', check: trueGreen, isFinal: true },
  { promise: '4. Green is true', check: troublesEnd, isFinal: true },
  { promise: '5. Exit codes are true', check: trueExitCodes },
  { promise: '5. Exit codes are true', check: commandsEnd, isFinal: true },
  { promise: '6. Advice works', check: adviceWorks },
  { promise: '6. Advice works', check: adviceEndsTrouble },
  { promise: '7. Nothing piles up', check: nothingPilesUp },
  { promise: '8. A lock holds', check: locksHold, isFinal: true },
];

export interface Breach extends Omit<Checker, 'check'> {
  text: string;
}

export const breachesOf = (history: History): Breach[] =>
  CHECKERS.flatMap(({ check, ...checker }) => check(history).map((text) => ({ ...checker, text })));
