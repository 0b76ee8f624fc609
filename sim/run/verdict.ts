/** Tells what is wrong with a run, one line for each fault. A line begins with the invariant and a colon. */
import type { Recording } from './event.ts';
import type { PlanOptions } from './plan.ts';
import { type Outcome, play, replay } from './run.ts';

export interface Verdict {
  /** empty if every invariant holds and all work has ended */
  failures: string[];
  /** null if an exception ended the run */
  outcome: Outcome | null;
}

export const judgeSeed = (seed: number, options: PlanOptions): Verdict => judge(() => play(seed, options));
export const judgeRecording = (recording: Recording): Verdict => judge(() => replay(recording));

export function judge(run: () => Outcome): Verdict {
  try {
    const outcome = run();
    const restless = outcome.restless.map((what) => `no messages at rest: ${what} still sent`);
    return { failures: [...outcome.faults, ...restless], outcome };
  } catch (error) {
    const [line] = (error instanceof Error ? error.message : String(error)).split('\n');
    return { failures: [`exception: ${line}`], outcome: null };
  }
}

export const invariantOf = (failure: string): string => failure.slice(0, `${failure}:`.indexOf(':'));

export const invariantsOf = (failures: readonly string[]): string[] => [
  ...new Set(failures.map(invariantOf)),
];
