// The eight guarantees of docs/reference/limits.md. Each checker returns one sentence for each breach.
import type { History } from '../history.ts';
import { accessRulesHold } from './access-rules.ts';
import { adviceEndsProblem, adviceWorks } from './advice.ts';
import { rightAnswers } from './answers.ts';
import { commandsEnd, trueExitCodes } from './exit-codes.ts';
import { problemsEnd, trueGreen } from './green.ts';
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
  { promise: '4. Green is true', check: problemsEnd, isFinal: true },
  { promise: '5. Exit codes are true', check: trueExitCodes },
  { promise: '5. Exit codes are true', check: commandsEnd, isFinal: true },
  { promise: '6. Advice works', check: adviceWorks },
  { promise: '6. Advice works', check: adviceEndsProblem },
  { promise: '7. Nothing piles up', check: nothingPilesUp },
  { promise: '8. A lock holds', check: accessRulesHold, isFinal: true },
];

export interface Breach extends Omit<Checker, 'check'> {
  text: string;
}

export const breachesOf = (history: History): Breach[] =>
  CHECKERS.flatMap(({ check, ...checker }) => check(history).map((text) => ({ ...checker, text })));
