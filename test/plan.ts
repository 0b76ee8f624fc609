/** Turns the words after `npm test` into runs of vitest. */
import { globSync } from 'node:fs';
import { tierOf } from './tiers.ts';
import { VM } from './topics.ts';

export interface Settings {
  env: NodeJS.ProcessEnv;
  /** After this time, a run that still goes on is ended and counts as failed. */
  deadlineMinutes: number;
}

export interface Plan extends Settings {
  /** The folders of each run, below test/. */
  runs: string[][];
  /** The files of these folders that run. */
  files: string[];
}

/** The folders whose tests start no agent and install no package. */
const QUICK = ['unit', 'laws', 'script', 'style', 'docs', 'sim'];
/** With `quick`, the laws and the tests of DNS packets try the first quarter of their inputs. */
const FEWER_INPUTS = { LAW_RUNS: '50', FUZZ_RUNS: '5000' };
/**
 * The folders that compute come first, then those that wait. Folders of one run share it, so that no core is
 * idle while the last file of a folder runs. A folder that is not named here has a run of its own, before
 * these.
 */
const RUNS = [
  [...QUICK, 'model'],
  ['hosts', 'cli', 'console', 'dns', 'mesh', 'engine', 'hostile'],
];
const LONG = 'long/';

const isLong = (folder: string): boolean => folder.startsWith(LONG);

/** Lists all test files, by their paths from the repository's root. */
export const testFilesIn = (root: string): string[] => globSync('test/*/**/*.test.ts', { cwd: root }).sort();

/** Returns the folder of a file, such as `unit` or `long/network`. */
export const folderOf = (file: string): string =>
  file
    .split('/')
    .slice(1, tierOf(file) === 'long' ? 3 : 2)
    .join('/');

export const foldersOf = (files: readonly string[]): string[] => [...new Set(files.map(folderOf))].sort();

export const topicsIn = (folders: readonly string[]): string[] =>
  folders.filter(isLong).map((folder) => folder.slice(LONG.length));

/** True if a word of the command line chooses this file. Without a word, the first tier runs. */
function isChosen(file: string, word: string | undefined): boolean {
  if (word === undefined) return tierOf(file) === 'first';
  if (word === 'quick') return tierOf(file) === 'first' && QUICK.includes(folderOf(file));
  if (word === 'slow') return tierOf(file) === 'slow';
  return folderOf(file) === word;
}

/** Chooses among `all` test files. Returns the plan, or one line that says which word is wrong. */
export function planOf(words: readonly string[], all: readonly string[]): Plan | string {
  const [first, ...more] = words;
  if (first === 'long') return longPlan(more, all);
  if (words.includes('long')) return "npm test: 'long' must come first: npm test long [TOPIC...]";
  const usual = foldersOf(all).filter((name) => !isLong(name));
  const unknown = words.find((word) => !['quick', 'slow', ...usual].includes(word));
  if (unknown !== undefined)
    return `npm test: there is no folder '${unknown}'; choose among quick, slow, long, ${usual.join(', ')}`;
  const files = all.filter((file) => [first, ...more].some((word) => isChosen(file, word)));
  const chosen = foldersOf(files);
  const others = chosen.filter((name) => !RUNS.flat().includes(name));
  const runs = [...others.map((name) => [name]), ...RUNS]
    .map((run) => run.filter((name) => chosen.includes(name)))
    .filter((run) => run.length > 0);
  return { runs, files, env: words.includes('quick') ? FEWER_INPUTS : {}, deadlineMinutes: 60 };
}

/**
 * The topics share one run, so that a topic with one file does not leave a core idle. Virtual machines come
 * after it, since emulation needs all cores.
 */
function longPlan(topics: readonly string[], all: readonly string[]): Plan | string {
  const known = topicsIn(foldersOf(all));
  const unknown = topics.find((topic) => !known.includes(topic));
  if (unknown !== undefined)
    return `npm test long: there is no topic '${unknown}'; choose among ${known.join(', ')}`;
  const chosen = known.filter((topic) => topics.length === 0 || topics.includes(topic));
  if (chosen.length === 0) return 'npm test long: there are no tests in test/long';
  const runs = [chosen.filter((topic) => topic !== VM), chosen.filter((topic) => topic === VM)]
    .filter((run) => run.length > 0)
    .map((run) => run.map((topic) => LONG + topic));
  const files = all.filter((file) => runs.flat().includes(folderOf(file)));
  return { runs, files, env: {}, deadlineMinutes: chosen.includes(VM) ? 270 : 180 };
}
