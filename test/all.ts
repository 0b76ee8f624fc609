/**
 * Runs all tests, in a few runs of vitest. Names of folders on the command line choose some of them; `quick` chooses those
 * that need neither processes nor engines. The last lines are all failures with their reasons, a line for each run, and
 * the total: `N passed, N failed`.
 */
import { spawn } from 'node:child_process';
import { globSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setUp } from './hosts/setup.ts';
import { listOf, type Outcome, ofFailures, outcomeOf, summary, sumOf } from './summary.ts';

const ROOT = dirname(import.meta.dirname);
/** Types, lint, format, modules, laws and transcripts: quick enough to run while you write. */
const QUICK = ['unit', 'laws', 'script', 'style'];
/** With `quick`, the laws and the tests of DNS packets try the first quarter of their inputs. */
const FEWER_INPUTS = { LAW_RUNS: '50', FUZZ_RUNS: '5000' };
/**
 * The quick folders come first. Folders of one run share it, so that one uses the cores while another waits. A folder
 * that is not named here has a run of its own, before these.
 */
const RUNS = [[...QUICK, 'model'], ['cli', 'dns', 'mesh', 'engine', 'hostile'], ['hosts'], ['sim']];
/** Folders whose tests start real Docker engines. */
const NEED_HOSTS = ['engine', 'hosts'];
/** After this time, a run that still goes on is ended and counts as failed. It is three times what two busy cores need. */
const DEADLINE_MS = 80 * 60_000;
const started = performance.now();
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => interrupted.abort(signal));
}

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

function allRuns(): string[][] {
  const folders = readdirSync(import.meta.dirname, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .filter(({ name }) => globSync('**/*.test.ts', { cwd: join(import.meta.dirname, name) }).length > 0)
    .map(({ name }) => name);
  const named = RUNS.flat();
  const others = folders.filter((name) => !named.includes(name)).sort();
  return [...others.map((name) => [name]), ...RUNS];
}

/** Runs vitest on this terminal and returns its exit code, or 1 if the deadline ended it. */
function runVitest(args: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  // A process group of its own lets the deadline end the workers too.
  const child = spawn(join(ROOT, 'node_modules/.bin/vitest'), ['run', ...args], {
    cwd: ROOT,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
  });
  const end = (signal: NodeJS.Signals): void => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, signal);
  };
  const interrupt = (): void => end('SIGTERM');
  interrupted.signal.addEventListener('abort', interrupt);
  const timer = setTimeout(
    () => {
      say(`ended, ${DEADLINE_MS / 60_000} minutes after the start of all tests`);
      end('SIGKILL');
    },
    Math.max(0, DEADLINE_MS - (performance.now() - started)),
  );
  return new Promise<number>((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  }).finally(() => {
    clearTimeout(timer);
    interrupted.signal.removeEventListener('abort', interrupt);
  });
}

async function runTests(folders: readonly string[], env: NodeJS.ProcessEnv): Promise<Outcome> {
  const paths = folders.map((name) => `test/${name}/`);
  const run = `vitest run ${paths.join(' ')}`;
  say(`\n> ${run}`);
  const dir = mkdtempSync(join(tmpdir(), 'shoal-test-'));
  const file = join(dir, 'outcome.json');
  try {
    const reporters = ['--reporter=./test/reporter.ts', '--reporter=default'];
    const code = await runVitest([...reporters, ...paths], { ...env, SHOAL_TEST_OUTCOME: file });
    return outcomeOf(run, file, code);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Prepares the tests on real hosts, which need packages and rights. Where these are missing, one line says why. */
async function prepareHosts(folders: readonly string[]): Promise<void> {
  const needing = folders.filter((name) => NEED_HOSTS.includes(name));
  if (needing.length === 0) return;
  const found = await setUp(say);
  if (!found.ok) say(`left out: tests on real Docker hosts (in ${needing.join(', ')}), because ${found.why}`);
}

async function main(words: readonly string[]): Promise<number> {
  const runs = allRuns();
  const names = words.flatMap((word) => (word === 'quick' ? QUICK : [word]));
  const unknown = names.find((name) => !runs.flat().includes(name));
  if (unknown !== undefined) {
    process.stderr.write(
      `npm test: there is no folder '${unknown}'; choose among quick, ${runs.flat().join(', ')}\n`,
    );
    return 2;
  }
  const chosen = runs
    .map((folders) => folders.filter((name) => names.length === 0 || names.includes(name)))
    .filter((folders) => folders.length > 0);
  await prepareHosts(chosen.flat());
  const outcomes: Outcome[] = [];
  const lines: string[] = [];
  for (const folders of chosen) {
    const since = performance.now();
    const label = folders.join(' ');
    const outcome = interrupted.signal.aborted
      ? ofFailures({ test: label, reason: 'interrupted' })
      : await runTests(folders, words.includes('quick') ? FEWER_INPUTS : {});
    outcomes.push(outcome);
    const seconds = ((performance.now() - since) / 1000).toFixed(1);
    lines.push(`${label.padEnd(24)} ${seconds.padStart(6)} s  ${summary(outcome)}`);
  }
  const total = sumOf(outcomes);
  say(`\n${listOf(total.failures)}\n\n${lines.join('\n')}\n\n${summary(total)}`);
  return total.failures.length === 0 ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2));
