/**
 * `npm test long` in a small clone: which files run at first, after recorded passes, and with `--changed`.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { fingerprintsOf } from '../fingerprint.ts';
import { type Request, requestOf } from '../flags.ts';
import { isAbandoned } from '../hosts/abandoned.ts';
import { startTicksOf } from '../hosts/teardown.ts';
import { type LongPlan, planLongRun } from '../long-run.ts';
import { append, flakyIn, validResults } from '../record.ts';
import { type Outcome, ofFailures } from '../summary.ts';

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
  planLongRun(root, requestOf(['long', ...args]) as Request, (line) => said.push(line));

const filesToRun = (...args: string[]): string[] => (open(...args) as LongPlan).files;

function record(results: Record<string, Outcome>): void {
  const fingerprints = fingerprintsOf(root, Object.keys(results));
  for (const [file, outcome] of Object.entries(results))
    append(root, { file, fingerprint: fingerprints.get(file)!, outcome });
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'shoal-long-run-'));
  said = [];
  for (const file of [A, B, C, D, 'agent/drivers/notify/mail.ts']) write(file, file);
  write(A, "import { up } from '../../hosts/bed.ts';\nread('docs/install.md');");
  write(C, "unpack('test/cli/stored/0.3.0/repository.tar.gz');");
  write('test/hosts/bed.ts', "import { run } from '../receivers.ts';");
  write('.gitignore', '.test-runs/\n');
  git('init', '--initial-branch', 'main');
  commit();
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

describe('recorded results', () => {
  it('runs the files that have failed, were skipped or did not end', () => {
    expect(filesToRun()).toEqual([A, B, C, D]);
    record({ [A]: PASSED, [B]: FAILED, [C]: SKIPPED });
    appendFileSync(join(root, '.test-runs/long.jsonl'), '\n{"file":"cut off');
    expect(open()).toMatchObject({ files: [B, C, D], reused: [{ file: A, outcome: PASSED }] });
    record({ [B]: PASSED, [C]: PASSED });
    expect(open()).toMatchObject({ files: [D], runs: [['long/vm']] });
    expect(open('data')).toMatchObject({ files: [], runs: [] });
    expect(flakyIn(validResults(root, [A, B, C, D]))).toEqual([B]);
  });

  it('runs everything with --again, and a failure then ends the pass', () => {
    record({ [A]: PASSED, [B]: PASSED });
    expect(open('data', '--again')).toMatchObject({ files: [A, B], reused: [] });
    record({ [A]: FAILED });
    expect(filesToRun('data')).toEqual([A]);
  });

  it.each([
    ['docs/how-it-works.md', []],
    ['agent/README.md', []],
    ['test/hosts/volumes.test.ts', []],
    ['test/unit/mesh/scenario.ts', []],
    [B, [B]],
    ['docs/install.md', [A]],
    ['test/cli/stored/0.3.0/repository.tar.gz', [C]],
    ['test/receivers.ts', [A]],
    ['test/hosts/apps/nginx/setup.sh', [A]],
    ['test/long/data/script.sh', [A, B]],
    ['protocol/new.ts', [A, B, C, D]],
    ['examples/shop/.env', [A, B, C, D]],
    ['package-lock.json', [A, B, C, D]],
  ])('a commit to %s repeats %j', (file, repeated) => {
    record({ [A]: PASSED, [B]: PASSED, [C]: PASSED, [D]: PASSED });
    write(file, 'changed');
    expect(filesToRun()).toEqual(repeated);
    commit();
    expect(filesToRun()).toEqual(repeated);
  });

  it('does not count a pass with another Docker', () => {
    record({ [C]: PASSED });
    vi.stubEnv('SHOAL_TEST_LOGS', '/tmp/logs');
    expect(filesToRun('duties')).toEqual([]);
    vi.stubEnv('SHOAL_TEST_DOCKER', 'another');
    expect(filesToRun('duties')).toEqual([C]);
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
