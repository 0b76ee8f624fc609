/** Turns the words after `npm test` into runs of vitest. */
import { globSync } from 'node:fs';
import { VM } from './topics.ts';

export interface Settings {
  env: NodeJS.ProcessEnv;
  /** After this time, a run that still goes on is ended and counts as failed. */
  deadlineMinutes: number;
}

export interface Plan extends Settings {
  /** The folders of each run, below test/. */
  runs: string[][];
  /** Files of these folders that do not run. */
  leftOut?: string[];
}

/** Types, lint, format, modules, laws, transcripts and docs: quick enough to run while you write. */
const QUICK = ['unit', 'laws', 'script', 'style', 'docs'];
/** With `quick`, the laws and the tests of DNS packets try the first quarter of their inputs. */
const FEWER_INPUTS = { LAW_RUNS: '50', FUZZ_RUNS: '5000' };
/** `quick` leaves these to `npm test`. Each plays dozens of whole meshes, and together they would add a minute. */
export const NOT_QUICK = [
  'test/laws/determinism.test.ts',
  'test/unit/mesh/auction/volumes/volume-sharing.test.ts',
  'test/unit/mesh/views/trial.test.ts',
  'test/unit/procedures/break-off.test.ts',
  'test/unit/standby/by-hand.test.ts',
  'test/unit/standby/fenced.test.ts',
  'test/unit/standby/reboot.test.ts',
];
/**
 * The folders that compute come first, then those that wait. Folders of one run share it, so that no core is idle while
 * the last file of a folder runs. A folder that is not named here has a run of its own, before these.
 */
const RUNS = [
  [...QUICK, 'model', 'sim'],
  ['hosts', 'cli', 'console', 'dns', 'mesh', 'engine', 'hostile'],
];
const LONG = 'long/';

const isLong = (folder: string): boolean => folder.startsWith(LONG);

/** True if a folder's tests may start real Docker engines. */
export const needsHosts = (folder: string): boolean => isLong(folder) || ['engine', 'hosts'].includes(folder);

/** Lists the folders that hold tests, such as `unit` and `long/network`. */
export function foldersIn(dir: string): string[] {
  const files = globSync('*/**/*.test.ts', { cwd: dir });
  return [...new Set(files.map((file) => file.split('/', isLong(file) ? 2 : 1).join('/')))].sort();
}

export const topicsIn = (folders: readonly string[]): string[] =>
  folders.filter(isLong).map((folder) => folder.slice(LONG.length));

/** Returns the plan, or one line that says which word is wrong. */
export function planOf(words: readonly string[], folders: readonly string[]): Plan | string {
  const [first, ...topics] = words;
  if (first === 'long') return longPlan(topics, topicsIn(folders));
  if (words.includes('long')) return "npm test: 'long' must come first: npm test long [TOPIC...]";
  const usual = folders.filter((name) => !isLong(name));
  const unknown = words.find((word) => word !== 'quick' && !usual.includes(word));
  if (unknown !== undefined)
    return `npm test: there is no folder '${unknown}'; choose among quick, long, ${usual.join(', ')}`;
  const names = words.length === 0 ? usual : words.flatMap((word) => (word === 'quick' ? QUICK : [word]));
  const others = usual.filter((name) => !RUNS.flat().includes(name));
  const runs = [...others.map((name) => [name]), ...RUNS]
    .map((run) => run.filter((name) => usual.includes(name) && names.includes(name)))
    .filter((run) => run.length > 0);
  if (!words.includes('quick')) return { runs, env: {}, deadlineMinutes: 60 };
  const leftOut = NOT_QUICK.filter((file) => !words.some((word) => file.startsWith(`test/${word}/`)));
  return { runs, leftOut, env: FEWER_INPUTS, deadlineMinutes: 60 };
}

/**
 * The topics share one run, so that a topic with one file does not leave a core idle. Virtual machines come after it,
 * since emulation needs all cores.
 */
function longPlan(topics: readonly string[], known: readonly string[]): Plan | string {
  const unknown = topics.find((topic) => !known.includes(topic));
  if (unknown !== undefined)
    return `npm test long: there is no topic '${unknown}'; choose among ${known.join(', ')}`;
  const chosen = known.filter((topic) => topics.length === 0 || topics.includes(topic));
  if (chosen.length === 0) return 'npm test long: there are no tests in test/long';
  const runs = [chosen.filter((topic) => topic !== VM), chosen.filter((topic) => topic === VM)]
    .filter((run) => run.length > 0)
    .map((run) => run.map((topic) => LONG + topic));
  return { runs, env: {}, deadlineMinutes: chosen.includes(VM) ? 270 : 180 };
}
