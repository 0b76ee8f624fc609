/**
 * Keeps the results of `npm test long`, with a line of JSON for each test file that has ended. Lines are only
 * appended, so a run that is killed loses none.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fingerprintsOf } from './fingerprint.ts';
import type { Outcome } from './summary.ts';

export interface Result {
  file: string;
  fingerprint: string;
  outcome: Outcome;
}

const recordOf = (root: string): string => join(root, '.test-runs/long.jsonl');

/** The line break comes first, so that a line that was cut off does not spoil the next one. */
export function append(root: string, result: Result): void {
  const line = JSON.stringify({ ...result, at: Date.now() });
  mkdirSync(dirname(recordOf(root)), { recursive: true });
  appendFileSync(recordOf(root), `\n${line}`, { flush: true });
}

function parsed(line: string): Result[] {
  try {
    return [JSON.parse(line)];
  } catch {
    return [];
  }
}

/** Lists all recorded results, the oldest first. */
function resultsIn(root: string): Result[] {
  if (!existsSync(recordOf(root))) return [];
  return readFileSync(recordOf(root), 'utf8').split('\n').flatMap(parsed);
}

/** Lists the results of these files that still count, because their fingerprint is unchanged. */
export function validResults(root: string, files: readonly string[]): Result[] {
  const fingerprints = fingerprintsOf(root, files);
  return resultsIn(root).filter(({ file, fingerprint }) => fingerprints.get(file) === fingerprint);
}

/**
 * Returns the last result of each file, if that is a pass. A file whose tests were all skipped has not
 * passed.
 */
export function passesIn(results: readonly Result[]): Result[] {
  const last = new Map(results.map((result) => [result.file, result]));
  return [...last.values()].filter(({ outcome }) => outcome.failures.length === 0 && outcome.passed > 0);
}

/** Lists the files that have passed, but had failed with the same fingerprint before. */
export function flakyIn(results: readonly Result[]): string[] {
  const failed = results.filter(({ outcome }) => outcome.failures.length > 0).map(({ file }) => file);
  const passed = passesIn(results).map(({ file }) => file);
  return passed.filter((file) => failed.includes(file));
}
