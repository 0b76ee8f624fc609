/** Collects how the runs of `npm test` ended, and writes its last lines: they alone must say what failed. */
import { existsSync, readFileSync } from 'node:fs';
import { tierOf } from './tiers.ts';

export interface Failure {
  /** The names of file, suites and test. */
  test: string;
  reason: string;
}

export interface FileTime {
  file: string;
  /** The time of loading, hooks and tests. */
  ms: number;
  /** The part of that outside the tests: loading, and the hooks that raise and take down hosts. */
  setUpMs?: number;
  /** Only long files measure this, by `cost.ts`. */
  processorMs?: number;
  /** Set if all its tests were skipped, so that the file has proved nothing. */
  isSkipped?: true;
  /** The number of its skipped tests, if there are any. */
  skipped?: number;
}

export interface Outcome {
  passed: number;
  skipped: number;
  failures: Failure[];
  files: FileTime[];
}

/** Limits for the reason of one failure. */
const MOST_LINES = 16;
const MOST_COLUMNS = 240;
/** More failures are only counted, so that the end of the output shows them and the table below. */
const MOST_FAILURES = 25;
const SLOWEST_FILES = 10;

export const ofFailures = (...failures: Failure[]): Outcome => ({
  passed: 0,
  skipped: 0,
  failures,
  files: [],
});

export const sumOf = (outcomes: readonly Outcome[]): Outcome => ({
  passed: outcomes.reduce((sum, { passed }) => sum + passed, 0),
  skipped: outcomes.reduce((sum, { skipped }) => sum + skipped, 0),
  failures: outcomes.flatMap(({ failures }) => failures),
  files: outcomes.flatMap(({ files }) => files),
});

/**
 * `file` is the report of `reporter.ts`, which is missing if the run broke off; `code` is the exit code of
 * the run.
 */
export function outcomeOf(run: string, file: string, code: number): Outcome {
  if (!existsSync(file)) return ofFailures({ test: run, reason: `ended with code ${code} and no report` });
  const outcome: Outcome = JSON.parse(readFileSync(file, 'utf8'));
  if (code !== 0 && outcome.failures.length === 0) {
    outcome.failures.push({ test: run, reason: `ended with code ${code}, though no test failed` });
  }
  return outcome;
}

export const summary = ({ passed, failures, skipped }: Outcome): string =>
  `${passed} passed, ${failures.length} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`;

/** Lists the files that took longest, the slowest first. */
export function slowest(files: readonly FileTime[]): string {
  const shown = files.toSorted((a, b) => b.ms - a.ms).slice(0, SLOWEST_FILES);
  const lines = shown.map(({ file, ms }) => `${(ms / 1000).toFixed(1).padStart(8)} s  ${file}`);
  return ['slowest files:', ...lines].join('\n');
}

/**
 * Lists what each long file has cost, the most processor time first. Waiting is the time that its processor
 * time does not explain, so it includes the wait for a free core. Returns '' if no file was measured.
 */
export function costsOf(files: readonly FileTime[]): string {
  const measured = files.filter(({ processorMs }) => processorMs !== undefined);
  if (measured.length === 0) return '';
  const rows = measured.map(({ file, ms, setUpMs = 0, processorMs = 0 }) => ({
    file,
    times: [ms, setUpMs, processorMs, Math.max(0, ms - processorMs)],
    processorMs,
  }));
  rows.sort((a, b) => b.processorMs - a.processorMs);
  const titles = ['total', 'set-up', 'processor', 'waiting'];
  const sums = titles.map((_, column) => rows.reduce((sum, { times }) => sum + times[column]!, 0));
  const cells = (texts: string[]): string => texts.map((text) => text.padStart(11)).join('');
  const line = (times: number[], name: string): string =>
    `${cells(times.map((ms) => `${Math.round(ms / 1000)} s`))}  ${name}`;
  const lines = rows.map(({ times, file }) => line(times, file));
  return [cells(titles), ...lines, line(sums, `${rows.length} files`)].join('\n');
}

/** Names the files whose tests were all skipped. */
export function unproved(files: readonly FileTime[]): string {
  const lines = files.filter(({ isSkipped }) => isSkipped).map(({ file }) => `    ${file}`);
  return lines.length === 0
    ? ''
    : ['NOT PROVED, since all their tests were skipped:', ...lines.sort()].join('\n');
}

/**
 * Names the other files with skipped tests. Long files are left out, since some have cases that run only on
 * request.
 */
export function partlySkipped(files: readonly FileTime[]): string {
  const partly = files.filter(
    ({ file, skipped, isSkipped }) => skipped && !isSkipped && tierOf(file) !== 'long',
  );
  const lines = partly.map(({ file, skipped }) => `    ${file} (${skipped})`);
  return lines.length === 0 ? '' : ['files with skipped tests:', ...lines.sort()].join('\n');
}

export function durationOf(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

function told({ test, reason }: Failure): string {
  const lines = reason.split('\n').filter((line) => line.trim() !== '');
  const left = lines.length - MOST_LINES;
  const shown = lines.slice(0, MOST_LINES).map((line) => `    ${line.slice(0, MOST_COLUMNS)}`);
  return [`FAILED ${test}`, ...shown, ...(left > 0 ? [`    (${left} more lines)`] : [])].join('\n');
}

/** Lists the failures, each with the first lines of its reason. */
export function listOf(failures: readonly Failure[]): string {
  const left = failures.length - MOST_FAILURES;
  const shown = failures.slice(0, MOST_FAILURES).map(told);
  return [...shown, ...(left > 0 ? [`(${left} more failures)`] : [])].join('\n');
}
