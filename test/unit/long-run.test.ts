/** `npm test long` in a small clone: which files run at first, with `--continue` and with `--changed`. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Request, requestOf } from '../flags.ts';
import { sourcesOf } from '../git.ts';
import { isAbandoned } from '../hosts/abandoned.ts';
import { startTicksOf } from '../hosts/teardown.ts';
import { type LongPlan, openLongRun, recordsOf } from '../long-run.ts';
import { append, runsIn, totalOf } from '../record.ts';
import { type Outcome, ofFailures, summary } from '../summary.ts';

const [A, B, C, D] = [
  'test/long/data/a.test.ts',
  'test/long/data/b.test.ts',
  'test/long/duties/c.test.ts',
  'test/long/vm/d.test.ts',
] as const;
const PASSED: Outcome = { ...ofFailures(), passed: 2 };
const FAILED: Outcome = { ...ofFailures({ test: 'a', reason: 'b' }), passed: 1 };
const SKIPPED: Outcome = { ...ofFailures(), skipped: 3 };
const ENDED = { pid: process.pid, startTicks: 'of another process' };

let root: string;
let said: string[];

function git(...args: string[]): void {
  const env = { PATH: process.env.PATH, GIT_CONFIG_NOSYSTEM: '1' };
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.test', ...args], {
    cwd: root,
    env,
    stdio: 'pipe',
  });
}

function write(file: string, text = ''): void {
  mkdirSync(dirname(join(root, file)), { recursive: true });
  writeFileSync(join(root, file), text);
}

function commit(): void {
  git('add', '--all');
  git('commit', '--allow-empty', '--message', 'change');
}

const open = (...args: string[]) =>
  openLongRun(root, requestOf(['long', ...args]) as Request, (line) => said.push(line));

/** Plays a run that is killed after these results. */
function play(args: string[], results: Record<string, Outcome>, at = Date.now()): LongPlan {
  const plan = open(...args) as LongPlan;
  append(plan.record, { runner: ENDED }, at);
  for (const [file, outcome] of Object.entries(results))
    append(plan.record, { file, outcome, sources: sourcesOf(root) }, at + 60_000);
  return plan;
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'shoal-long-run-'));
  said = [];
  for (const file of [A, B, C, D, 'agent/drivers/notify/mail.ts']) write(file, file);
  write('.gitignore', '.test-runs/\n');
  git('init', '--initial-branch', 'main');
  commit();
});
afterEach(() => rmSync(root, { recursive: true }));

describe('--continue', () => {
  it('runs the files that have failed, were skipped or did not end, and adds up the whole run', () => {
    const first = play([], { [A]: PASSED, [B]: FAILED, [C]: SKIPPED }, 0);
    expect(first.files).toEqual([A, B, C, D]);
    appendFileSync(first.record, '\n{"file":"cut off');
    expect(runsIn(recordsOf(root)).map(totalOf)[0]?.failures.at(-1)).toEqual({
      test: '1 of 4 files did not end',
      reason: D,
    });
    expect(play(['--continue'], { [B]: PASSED, [C]: PASSED, [D]: PASSED }).files).toEqual([B, C, D]);
    expect(said.at(-1)).toContain(
      '1 of 4 files have passed; left to run: 1 that did not end, 1 that failed and 1 that',
    );
    expect(runsIn(recordsOf(root)).map((run) => [summary(totalOf(run)), run.ms])).toEqual([
      ['8 passed, 0 failed', 120_000],
    ]);
    expect(runsIn(recordsOf(root))[0]?.hadFailed).toEqual(new Set([B]));
    expect(open('--continue')).toMatchObject({ files: [], runs: [] });
  });

  it('runs a file again that has passed while the sources were changed', () => {
    const { record } = play(['data'], { [A]: PASSED });
    write(B, 'mended');
    append(record, { file: B, outcome: PASSED, sources: sourcesOf(root) });
    write(B, B);
    expect(open('--continue')).toMatchObject({ files: [B] });
  });

  it('keeps to the topics of its run, also after a run of others', () => {
    play(['vm', 'data'], { [A]: PASSED }, 0);
    play(['duties'], { [C]: PASSED });
    expect(play(['--continue'], {})).toMatchObject({ files: [B, D], runs: [['long/data'], ['long/vm']] });
    expect(open('duties', '--continue')).toMatchObject({ files: [] });
    expect(open('data', '--continue')).toContain(
      "no such run to continue; start anew with 'npm test long data'",
    );
  });

  it('keeps a failure that belongs to no file', () => {
    const { record } = play(['data'], { [A]: PASSED });
    append(record, { others: FAILED.failures });
    play(['--continue'], { [B]: PASSED });
    expect(runsIn(recordsOf(root)).map((run) => summary(totalOf(run)))).toEqual(['4 passed, 1 failed']);
  });

  it.each([
    ['a commit', commit],
    ['an edit', () => write(A, 'other')],
    ['an edit of an untracked file', () => write('new.ts', 'two')],
    ['a deletion', () => rmSync(join(root, B))],
  ])('refuses after %s', (_what, change) => {
    write('new.ts', 'one');
    play([], {});
    change();
    expect(open('--continue')).toMatch(
      /^npm test long: the run was on commit \w{8} with .* start anew with 'npm test long'$/,
    );
  });

  it('refuses while the run goes on', () => {
    open();
    expect(open('--continue')).toContain(`process ${process.pid} still runs`);
  });

  it('refuses outside git, where a new run still starts', () => {
    rmSync(join(root, '.git'), { recursive: true });
    expect(play([], {}).files).toHaveLength(4);
    expect(open('--continue')).toContain('needs a git clone');
  });
});

describe('--changed', () => {
  it('runs nothing if no topic is touched, and says so', () => {
    write('docs/new.md');
    expect(open('--changed')).toBeNull();
    expect(said).toEqual([expect.stringContaining('no topic is touched')]);
  });

  it('counts the commits of the branch, untracked files, and the old name of a moved file', () => {
    git('switch', '--create', 'work');
    write('docs/new.md');
    git('mv', 'agent/drivers/notify/mail.ts', 'docs/mail.ts');
    commit();
    write('agent/data/clone/new.ts');
    expect(open('--changed')).toMatchObject({ files: [A, B, C] });
    expect(open('--changed', 'HEAD')).toMatchObject({ files: [A, B] });
    expect(open('--changed', 'data')).toContain("'data' is no commit");
  });
});

it('a bed is abandoned only if a test has raised it and has ended', () => {
  const running = { pid: process.pid, startTicks: startTicksOf(process.pid) };
  expect(isAbandoned({ isOfTest: true, owner: ENDED })).toBe(true);
  expect(isAbandoned({ isOfTest: true, owner: running })).toBe(false);
  expect(isAbandoned({ isOfTest: false, owner: ENDED })).toBe(false);
  expect(isAbandoned({ owner: ENDED })).toBe(false);
});
