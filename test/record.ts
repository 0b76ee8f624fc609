/**
 * Keeps the results of `npm test long` for `--continue`: one file for each choice of topics, with a line of JSON for each
 * test file that has ended. Lines are only appended, so a run that is killed loses none.
 */
import { createHash } from 'node:crypto';
import { appendFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isSame, nameOf, type Sources } from './git.ts';
import { type Failure, type Outcome, ofFailures, sumOf } from './summary.ts';

/** The first line of a record. */
export interface Choice {
  topics: string[];
  files: string[];
  sources: Sources;
}

type Entry =
  /** The run begins or goes on, in this process. */
  | { runner: { pid: number; startTicks: string } }
  /** `sources`: those of the clone when the file ended */
  | { file: string; outcome: Outcome; sources: Sources }
  /** Vitest has ended, with these failures that belong to no file. */
  | { others: Failure[] };

export interface LongRun extends Choice {
  path: string;
  /** The last result of each file. */
  results: Map<string, Outcome>;
  /** The files that have failed in any part of the run. */
  hadFailed: Set<string>;
  others: Failure[];
  runner?: { pid: number; startTicks: string };
  /** The time of the last line. */
  at: number;
  /** The time that all parts of the run took, without the pauses between them. */
  ms: number;
}

export const pathOf = (dir: string, topics: readonly string[]): string =>
  join(dir, `${createHash('sha256').update(topics.join(' ')).digest('hex').slice(0, 8)}.jsonl`);

/** Replaces the record of an earlier run of these topics. */
export function begin(dir: string, choice: Choice): void {
  mkdirSync(dir, { recursive: true });
  writeFileSync(pathOf(dir, choice.topics), JSON.stringify(choice));
}

/** The line break comes first, so that a line that was cut off does not spoil the next one. */
export function append(path: string, entry: Entry, at = Date.now()): void {
  appendFileSync(path, `\n${JSON.stringify({ ...entry, at })}`, { flush: true });
}

function parsed<T>(line: string): T[] {
  try {
    return [JSON.parse(line)];
  } catch {
    return [];
  }
}

/** A result on other sources proves nothing of this run's, so its file counts as not ended. */
function addResult(run: LongRun, { file, outcome, sources }: Extract<Entry, { file: string }>): void {
  if (!isSame(sources, run.sources)) return;
  run.results.set(file, outcome);
  if (outcome.failures.length > 0) run.hadFailed.add(file);
}

function read(path: string): LongRun[] {
  const [first = '', ...lines] = readFileSync(path, 'utf8').split('\n');
  return parsed<Choice>(first).map((choice) => {
    const run: LongRun = {
      ...choice,
      path,
      results: new Map(),
      hadFailed: new Set(),
      others: [],
      at: 0,
      ms: 0,
    };
    for (const entry of lines.flatMap(parsed<Entry & { at: number }>)) {
      if ('runner' in entry) Object.assign(run, { runner: entry.runner, at: entry.at });
      else if ('file' in entry) addResult(run, entry);
      else run.others.push(...entry.others);
      run.ms += entry.at - run.at;
      run.at = entry.at;
    }
    return run;
  });
}

/** Lists the recorded runs, the newest first. */
export const runsIn = (dir: string): LongRun[] =>
  globSync('*.jsonl', { cwd: dir })
    .flatMap((name) => read(join(dir, name)))
    .sort((a, b) => b.at - a.at);

export function stateOf(run: LongRun, file: string): 'passed' | 'failed' | 'skipped' | 'not ended' {
  const result = run.results.get(file);
  if (result === undefined) return 'not ended';
  if (result.failures.length > 0) return 'failed';
  return result.passed > 0 ? 'passed' : 'skipped';
}

export const filesLeft = (run: LongRun): string[] =>
  run.files.filter((file) => stateOf(run, file) !== 'passed');

/**
 * Chooses the run that `--continue` means, or returns one line that says why there is none. A run with files left comes
 * first, so that a single topic can be run in between.
 */
export function runToContinue(
  runs: readonly LongRun[],
  topics: readonly string[],
  now: Sources,
): LongRun | string {
  const named = runs.filter((run) => topics.length === 0 || `${run.topics}` === `${topics.toSorted()}`);
  const anew = `start anew with '${['npm test long', ...topics].join(' ')}'`;
  if (now.commit === '') return `npm test long: --continue needs a git clone to compare the sources; ${anew}`;
  const [newest] = named;
  if (newest === undefined) return `npm test long: there is no such run to continue; ${anew}`;
  const same = named.filter((run) => isSame(run.sources, now));
  return (
    same.find((run) => filesLeft(run).length > 0) ??
    same[0] ??
    `npm test long: the run was on ${nameOf(newest.sources)}, and this is ${nameOf(now)}; go back to those sources, or ${anew}`
  );
}

/** Says what `--continue` does with the files of a run. */
export function progressOf(run: LongRun): string {
  const count = (state: string): number => run.files.filter((file) => stateOf(run, file) === state).length;
  const left = `${count('not ended')} that did not end, ${count('failed')} that failed and ${count('skipped')} that were skipped`;
  return `${count('passed')} of ${run.files.length} files have passed; left to run: ${left}`;
}

/** Adds up all parts of a run. The files that did not end are one failure. */
export function totalOf(run: LongRun): Outcome {
  const open = run.files.filter((file) => stateOf(run, file) === 'not ended');
  const test = `${open.length} of ${run.files.length} files did not end`;
  const unfinished = open.length > 0 ? [{ test, reason: open.join('\n') }] : [];
  return sumOf([...run.results.values(), ofFailures(...run.others, ...unfinished)]);
}
