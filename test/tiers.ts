/**
 * Divides the tests outside `long/` into two tiers: that of `npm test`, and that of `npm test slow`. A new
 * file belongs to the tier of its folder.
 */
import { readFileSync } from 'node:fs';

const LIST = 'test/slow-files.txt';

/** The files that take too long for the first tier, although their folder belongs to it. */
export const SLOW_FILES = readFileSync(new URL(`../${LIST}`, import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('test/'));

/** These need Docker, a browser or Spin, or flood an agent for a long time. */
const SLOW_FOLDERS = ['console', 'engine', 'hostile', 'hosts', 'model'].map((name) => `test/${name}/`);

/** These prove the mission or check the checkout, so they stay in the first tier however long they take. */
export const ALWAYS_FIRST = [
  'test/dns/',
  'test/docs/',
  'test/hosts/two-hosts.test.ts',
  'test/laws/merge.test.ts',
  'test/mesh/',
  'test/script/',
  'test/sim/rest.test.ts',
  'test/style/',
];

/**
 * The longest that a file of the first tier should take on an idle machine. Those of `cli` mostly wait, six
 * at a time.
 */
const MAX_COMPUTING_MS = 3_000;
const MAX_CLI_MS = 20_000;
/** Times vary from run to run, so a file is named only when it is well over its limit. */
const TOLERANCE = 2;

const isAmong = (paths: readonly string[], file: string): boolean =>
  paths.some((path) => file.startsWith(path));

export function tierOf(file: string): 'first' | 'slow' | 'long' {
  if (file.startsWith('test/long/')) return 'long';
  if (isAmong(ALWAYS_FIRST, file)) return 'first';
  return isAmong(SLOW_FOLDERS, file) || SLOW_FILES.includes(file) ? 'slow' : 'first';
}

interface Timed {
  file: string;
  ms: number;
}

function isTooSlow({ file, ms }: Timed): boolean {
  if (tierOf(file) !== 'first' || isAmong(ALWAYS_FIRST, file)) return false;
  return ms > TOLERANCE * (file.startsWith('test/cli/') ? MAX_CLI_MS : MAX_COMPUTING_MS);
}

/** Names the files that have grown too slow for the first tier. Returns '' if there is none. */
export function noteOnSlowFiles(files: readonly Timed[]): string {
  const slow = files.filter(isTooSlow).toSorted((a, b) => b.ms - a.ms);
  if (slow.length === 0) return '';
  const lines = slow.map(({ file, ms }) => `${(ms / 1000).toFixed(1).padStart(8)} s  ${file}`);
  const advice = `note: too slow for npm test. Unless the machine was busy, shorten these or add them to ${LIST}:`;
  return [advice, ...lines].join('\n');
}
