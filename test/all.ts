/**
 * Runs the tests that the command line chooses (`plan.ts`), in a few runs of vitest. The last lines are the slowest files,
 * all failures with their reasons, a line for each run, and the total: `N passed, N failed`.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ensureChromium } from './console/chromium.ts';
import { setUp } from './hosts/setup.ts';
import { foldersIn, needsHosts, planOf, type Settings } from './plan.ts';
import { listOf, type Outcome, ofFailures, outcomeOf, slowest, summary, sumOf } from './summary.ts';

const ROOT = dirname(import.meta.dirname);
const started = performance.now();
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => interrupted.abort(signal));
}

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

/** Runs vitest on this terminal and returns its exit code, or 1 if the deadline ended it. */
function runVitest(args: readonly string[], { env, deadlineMinutes }: Settings): Promise<number> {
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
      say(`ended, ${deadlineMinutes} minutes after the start of all tests`);
      end('SIGKILL');
    },
    Math.max(0, deadlineMinutes * 60_000 - (performance.now() - started)),
  );
  return new Promise<number>((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  }).finally(() => {
    clearTimeout(timer);
    interrupted.signal.removeEventListener('abort', interrupt);
  });
}

async function runTests(folders: readonly string[], settings: Settings): Promise<Outcome> {
  const paths = folders.map((name) => `test/${name}/`);
  const run = `vitest run ${paths.join(' ')}`;
  say(`\n> ${run}`);
  const dir = mkdtempSync(join(tmpdir(), 'shoal-test-'));
  const file = join(dir, 'outcome.json');
  try {
    const reporters = ['--reporter=./test/reporter.ts', '--reporter=default'];
    const env = { ...settings.env, SHOAL_TEST_OUTCOME: file };
    const code = await runVitest([...reporters, ...paths], { ...settings, env });
    return outcomeOf(run, file, code);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Prepares the tests on real hosts, which need packages and rights. Where these are missing, one line says why. */
async function prepareHosts(folders: readonly string[]): Promise<void> {
  const needing = folders.filter(needsHosts);
  if (needing.length === 0) return;
  const found = await setUp(say);
  if (!found.ok) say(`left out: tests on real Docker hosts (in ${needing.join(', ')}), because ${found.why}`);
}

async function prepareBrowser(folders: readonly string[]): Promise<void> {
  const why = folders.some((name) => name.endsWith('console')) ? await ensureChromium(say) : undefined;
  if (why !== undefined) say(`left out: tests in a browser, because ${why}`);
}

async function main(words: readonly string[]): Promise<number> {
  const plan = planOf(words, foldersIn(import.meta.dirname));
  if (typeof plan === 'string') {
    process.stderr.write(`${plan}\n`);
    return 2;
  }
  await prepareHosts(plan.runs.flat());
  await prepareBrowser(plan.runs.flat());
  const width = Math.max(...plan.runs.map((folders) => folders.join(' ').length));
  const outcomes: Outcome[] = [];
  const lines: string[] = [];
  for (const folders of plan.runs) {
    const since = performance.now();
    const label = folders.join(' ');
    const outcome = interrupted.signal.aborted
      ? ofFailures({ test: label, reason: 'interrupted' })
      : await runTests(folders, plan);
    outcomes.push(outcome);
    const seconds = ((performance.now() - since) / 1000).toFixed(1);
    lines.push(`${label.padEnd(width)} ${seconds.padStart(6)} s  ${summary(outcome)}`);
  }
  const total = sumOf(outcomes);
  say(`\n${slowest(total.files)}`);
  say(`\n${listOf(total.failures)}\n\n${lines.join('\n')}\n\n${summary(total)}`);
  return total.failures.length === 0 ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2));
