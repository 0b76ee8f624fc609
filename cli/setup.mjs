/**
 * Sets up a fresh checkout: installs the dependencies, among them the Node that everything else runs on.
 * This file is plain JavaScript, since npm may run it with the older Node of an outdated installation.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('..', import.meta.url));
const OLDEST_NODE = 26;

/** `message` is one line for the user. */
export class SetupError extends Error {}

/**
 * Installs the packages of the lock file unless they are there, and announces it in one line. Throws
 * SetupError.
 */
export async function ensureDependencies(say) {
  const why = staleness();
  if (why === null) return;
  say(
    `${why}: installing the packages in package-lock.json with npm ci (450 MB on disk, half a minute or more)`,
  );
  const started = performance.now();
  const { code, output } = await npmCi();
  if (code !== 0) throw new SetupError(installFailure(output));
  say(`dependencies installed in ${Math.round((performance.now() - started) / 1000)} s`);
}

/** Path of the Node that runs the project: the installed one, else this one if it is new enough. */
function projectNode() {
  const installed = join(ROOT, 'node_modules', '.bin', 'node');
  if (existsSync(installed)) return installed;
  if (major(process.versions.node) >= OLDEST_NODE) return process.execPath;
  throw new SetupError(`Node.js ${process.versions.node} is too old: install ${OLDEST_NODE} or later`);
}

/**
 * Runs a script of the project on this terminal and returns its exit code. Signals are passed on to the
 * script, which cleans up.
 */
export function runScript(script, args) {
  // All processes share one cache of compiled sources, which halves the start of each one after the first.
  const cache = join(ROOT, 'node_modules/.cache/shoal');
  // Tools of the script use the project's Node too, even without npm, which would put it first.
  const PATH = [join(ROOT, 'node_modules/.bin'), process.env.PATH].join(delimiter);
  const env = { NODE_COMPILE_CACHE: cache, ...process.env, PATH };
  const child = spawn(projectNode(), [join(ROOT, script), ...args], { stdio: 'inherit', env });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

/** Runs `job` and sets the exit code of the process. A SetupError is printed as one line. */
export async function runMain(name, job) {
  try {
    process.exitCode = await job();
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    process.stderr.write(`${name}: ${error.message}\n`);
    process.exitCode = 1;
  }
}

/**
 * Says why the dependencies must be installed, or returns null. Compares versions, since a checkout changes
 * the dates of files.
 */
function staleness() {
  const installed = packagesOf(join(ROOT, 'node_modules', '.package-lock.json'));
  if (installed === null) return 'node_modules is missing';
  const locked = packagesOf(join(ROOT, 'package-lock.json'));
  if (locked === null) throw new SetupError('package-lock.json cannot be read: restore it with git');
  for (const [path, { version, optional, link }] of Object.entries(locked)) {
    // Links are folders of this project.
    if (link || !path.startsWith('node_modules/')) continue;
    const found = installed[path]?.version;
    // npm leaves out optional packages of other platforms.
    if (found === undefined ? !optional : found !== version)
      return 'node_modules is older than package-lock.json';
  }
  return null;
}

function packagesOf(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8')).packages ?? null;
  } catch {
    return null;
  }
}

/**
 * Runs `npm ci` with the npm and Node that run this script, if any: npm must not run on the Node that it
 * replaces.
 */
function npmCi() {
  const { npm_execpath: npm = '', npm_node_execpath: node } = process.env;
  const [command, ...args] = node && basename(npm) === 'npm-cli.js' ? [node, npm] : ['npm'];
  // Shorter pauses between tries: with npm's own a user without a network waits for over a minute.
  const retryTimeouts = ['--fetch-retry-mintimeout=1000', '--fetch-retry-maxtimeout=5000'];
  const child = spawn(command, [...args, 'ci', ...retryTimeouts], {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const clock = process.stderr.isTTY ? showClock('npm ci') : () => {};
  let output = '';
  const take = (chunk) => {
    output += chunk;
  };
  child.stdout.on('data', take);
  child.stderr.on('data', take);
  return new Promise((resolve) => {
    child.once('error', (error) => resolve({ code: 1, output: `npm error ${error.message}` }));
    child.once('close', (code) => resolve({ code: code ?? 1, output }));
  }).finally(clock);
}

function showClock(what) {
  const started = performance.now();
  const draw = () =>
    process.stderr.write(`\r${what} ... ${Math.round((performance.now() - started) / 1000)} s`);
  const timer = setInterval(draw, 1000);
  return () => {
    clearInterval(timer);
    process.stderr.write('\r\x1b[2K');
  };
}

function installFailure(output) {
  const errors = [...output.matchAll(/^npm error (.+)$/gm)].map(([, text]) => text);
  if (errors.some((text) => /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT|ENETUNREACH|ENOTCACHED/.test(text))) {
    return `npm ci cannot reach its registry: this machine seems to be offline (${errors.find((text) => /^code /.test(text)) ?? errors[0]})`;
  }
  const told = errors.filter((text) => !/complete log|^code /.test(text)).slice(0, 2);
  return `npm ci failed: ${told.join('; ') || 'it printed no error'}; run npm ci to see the full output`;
}

function major(version) {
  return Number(version.split('.')[0]);
}
