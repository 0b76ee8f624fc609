/**
 * Runs the tests that the command line chooses (`plan.ts`), in a few runs of vitest. The last lines are the
 * slowest files, all failures with their reasons, a line for each run, the commit with the time, and the
 * total: `N passed, N failed`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { keptFlags, npmSettings, requestOf } from './flags.ts';
import { isSame, nameOf, type Sources, sourcesOf } from './git.ts';
import { abandonedBeds } from './hosts/abandoned.ts';
import { available, setUpOnly } from './hosts/setup.ts';
import { tearDown } from './hosts/teardown.ts';
import { type LongPlan, planLongRun } from './long-run.ts';
import { provide } from './packages.ts';
import { folderOf, type Plan, planOf, type Settings, testFilesIn } from './plan.ts';
import { hostProgramsFor, programsFor } from './programs.ts';
import { flakyIn, validResults } from './record.ts';
import {
  costsOf,
  durationOf,
  listOf,
  type Outcome,
  ofFailures,
  outcomeOf,
  partlySkipped,
  slowest,
  summary,
  sumOf,
  unproved,
} from './summary.ts';
import { noteOnSlowFiles } from './tiers.ts';
import { keepTimes } from './times.ts';

const ROOT = dirname(import.meta.dirname);
const started = performance.now();
const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => interrupted.abort(signal));
}

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

/** kinds of tests that this machine cannot run, each with its reason */
const leftOut: string[] = [];

function leaveOut(tests: string, why: string): void {
  const line = `left out: ${tests}, because ${why}`;
  leftOut.push(line);
  say(line);
}

/** Runs vitest on this terminal and returns its exit code, or 1 if the deadline ended it. */
function runVitest(args: readonly string[], { env, deadlineMinutes }: Settings): Promise<number> {
  // A process group of its own lets the deadline end the workers too.
  const child = spawn(join(ROOT, 'node_modules/.bin/vitest'), ['run', ...args], {
    cwd: ROOT,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
  });
  // The pipe also closes when this process is killed. Otherwise vitest would go on beside the next run.
  const guard = spawn('sh', ['-c', 'read -r _; kill -s KILL -- "-$0"', String(child.pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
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
    guard.stdin.end();
    return once(guard, 'exit');
  });
}

const isLongPlan = (plan: Plan): plan is LongPlan => 'reused' in plan;

async function runTests(folders: readonly string[], plan: Plan): Promise<Outcome> {
  const files = plan.files.filter((file) => folders.includes(folderOf(file)));
  const run = `vitest run: ${files.length} files of ${folders.join(', ')}`;
  say(`\n> ${run}`);
  const dir = mkdtempSync(join(tmpdir(), 'shoal-test-'));
  const file = join(dir, 'outcome.json');
  try {
    const reporters = ['--reporter=./test/reporter.ts', '--reporter=default'];
    const env = { ...plan.env, SHOAL_TEST_OUTCOME: file, SHOAL_TEST_RECORD: isLongPlan(plan) ? '1' : '' };
    return outcomeOf(run, file, await runVitest([...reporters, ...files], { ...plan, env }));
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/**
 * Gets the programs that these files need, and no others. Where packages or rights are missing, one line says
 * why.
 */
async function prepare(files: readonly string[]): Promise<void> {
  for (const why of await provide(say, programsFor(files))) leaveOut('tests that need a program', why);
  const ofHosts = hostProgramsFor(files);
  if (ofHosts.length === 0) return;
  const found = await setUpOnly(say, ofHosts);
  if (!found.ok) leaveOut('tests on real Docker hosts', found.why);
}

/** Takes down the hosts that killed tests have left, since they would slow down all later tests. */
async function clearHosts(files: readonly string[]): Promise<void> {
  const ofHosts = hostProgramsFor(files);
  if (ofHosts.length === 0 || !available(ofHosts).ok) return;
  for (const name of abandonedBeds()) {
    say(`taking down bed ${name}, which an interrupted test has left`);
    await tearDown(name).catch((error) => say(`bed ${name} stays: ${error}`));
  }
}

/** Returns the outcome of all runs, and a line for each of them. */
async function runAll(plan: Plan): Promise<{ total: Outcome; lines: string[] }> {
  await prepare(plan.files);
  await clearHosts(plan.files);
  const width = Math.max(...plan.runs.map((folders) => folders.join(' ').length));
  const outcomes: Outcome[] = [];
  const lines: string[] = [];
  for (const folders of plan.runs) {
    const since = performance.now();
    const label = folders.join(' ');
    const outcome = interrupted.signal.aborted
      ? ofFailures({ test: label, reason: 'interrupted' })
      : await runTests(folders, plan);
    await clearHosts(plan.files);
    keepTimes(ROOT, outcome.files);
    outcomes.push(outcome);
    const seconds = ((performance.now() - since) / 1000).toFixed(1);
    lines.push(`${label.padEnd(width)} ${seconds.padStart(6)} s  ${summary(outcome)}`);
  }
  return { total: sumOf(outcomes), lines };
}

/** Prints the last lines, and returns the exit code. */
function conclude(total: Outcome, lines: readonly string[], sources: Sources, ms: number): number {
  const skipped = [unproved(total.files), partlySkipped(total.files)].filter(Boolean).join('\n');
  const gaps = skipped === '' ? leftOut : [...leftOut, 'tests were skipped'];
  if (process.env['SHOAL_TEST_SKIPS'] === 'fail')
    total.failures.push(...gaps.map((reason) => ({ test: 'SHOAL_TEST_SKIPS=fail', reason })));
  const note = isSame(sources, sourcesOf(ROOT)) ? '' : ', but the sources have changed in the meantime';
  const last = `${durationOf(ms)} on ${nameOf(sources)}${note}\n${summary(total)}`;
  const times = costsOf(total.files) || slowest(total.files);
  const parts = [
    times,
    noteOnSlowFiles(total.files),
    skipped,
    listOf(total.failures),
    lines.join('\n'),
    last,
  ];
  say(`\n${parts.filter(Boolean).join('\n\n')}`);
  return total.failures.length === 0 ? 0 : 1;
}

/** Counts the recorded passes too, and names each file that has passed only after it had failed. */
function concludeLong(plan: LongPlan, ran: Outcome, lines: string[], sources: Sources, ms: number): number {
  const total = sumOf([ran, ...plan.reused.map(({ outcome }) => outcome)]);
  const files = total.files.map(({ file }) => file);
  const flaky = flakyIn(validResults(ROOT, files)).map((file) => `passed only after it had failed: ${file}`);
  const reused = plan.reused.length > 0 ? [`files that had passed before: ${plan.reused.length}`] : [];
  return conclude(total, [...lines, ...reused, ...flaky], sources, ms);
}

function refuse(line: string): number {
  process.stderr.write(`${line}\n`);
  return 2;
}

async function main(args: readonly string[]): Promise<number> {
  const request = requestOf([...args, ...(args[0] === 'long' ? keptFlags(process.env, npmSettings) : [])]);
  if (typeof request === 'string') return refuse(request);
  const isLong = request.words[0] === 'long';
  const plan = isLong ? planLongRun(ROOT, request, say) : planOf(request.words, testFilesIn(ROOT));
  if (typeof plan === 'string') return refuse(plan);
  if (plan === null) return 0;
  const sources = sourcesOf(ROOT);
  const { total, lines } = await runAll(plan);
  const ms = performance.now() - started;
  return isLongPlan(plan)
    ? concludeLong(plan, total, lines, sources, ms)
    : conclude(total, lines, sources, ms);
}

process.exitCode = await main(process.argv.slice(2));
