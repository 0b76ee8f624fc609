/**
 * Reads the flags of `npm test`. Unless `--` precedes a flag, npm keeps it and passes only a variable
 * `npm_config_NAME`.
 */
import { spawnSync } from 'node:child_process';

export interface Request {
  /** `quick`, `slow` and folders, or `long` and its topics. */
  words: string[];
  /** With `--again`: recorded passes don't count. */
  isAgain: boolean;
  /** With `--changed`: the commit to compare with, or null for the default. */
  changed?: string | null;
  isDryRun: boolean;
}

const FLAGS = ['again', 'changed', 'dry-run'];
const PREFIX = 'npm_config_';
const USAGE = 'npm test long [TOPIC...] [--again], or npm test long --changed [COMMIT]';

/** Returns the variables without those that stand for flags or settings of npm. */
const withoutNpm = (env: NodeJS.ProcessEnv): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith(PREFIX)));

/** Lists the names of npm's own settings, and of those in its files. */
export function npmSettings(): string[] {
  const options = { env: withoutNpm(process.env), encoding: 'utf8' } as const;
  const { status, stdout } = spawnSync('npm', ['config', 'list', '--json'], options);
  return status === 0 ? Object.keys(JSON.parse(stdout)) : [];
}

/** Restores the flags that npm has kept, also misspelt ones. Otherwise a typo would start all long tests. */
export function keptFlags(env: NodeJS.ProcessEnv, settings: () => readonly string[]): string[] {
  const set = Object.entries(env)
    .filter(([name, value]) => name.startsWith(PREFIX) && value)
    .map(([name, value]) => ({ name: name.slice(PREFIX.length).replaceAll('_', '-'), value }));
  // A variable with a value is usually meant for a build tool, as `nodedir` is.
  const likely = set.filter(({ name, value }) => value === 'true' || name.startsWith('ch'));
  const known = likely.length > 0 ? settings() : [];
  return likely
    .filter(({ name }) => FLAGS.includes(name) || !known.includes(name))
    .map(({ name, value }) => (value === 'true' ? `--${name}` : `--${name}=${value}`));
}

/** Returns the request, or one line that says what is wrong. */
export function requestOf(args: readonly string[]): Request | string {
  const flags = args.filter((arg) => arg.startsWith('-'));
  const words = args.filter((arg) => !arg.startsWith('-'));
  const unknown = flags.find((flag) => !FLAGS.includes(flag.slice(2)) && !flag.startsWith('--changed='));
  if (unknown !== undefined) return `npm test: there is no flag ${unknown}; use ${USAGE}`;
  if (flags.length > 0 && words[0] !== 'long') return `npm test: ${flags[0]} goes with 'long': ${USAGE}`;
  const request = { words, isAgain: flags.includes('--again'), isDryRun: flags.includes('--dry-run') };
  const changed = flags.find((flag) => flag.startsWith('--changed'));
  if (changed === undefined) return request;
  const commits = [changed.slice('--changed='.length), ...words.slice(1)].filter(Boolean);
  if (commits.length > 1) return `npm test long: --changed takes one commit; use ${USAGE}`;
  return { ...request, words: ['long'], changed: commits[0] ?? null };
}
