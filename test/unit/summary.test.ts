/** The summary of `npm test`: every fault counts as a failure, and each failure is listed with its reason. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { passesIn, validResults } from '../record.ts';
import {
  costsOf,
  listOf,
  type Outcome,
  ofFailures,
  outcomeOf,
  partlySkipped,
  slowest,
  summary,
  sumOf,
  unproved,
} from '../summary.ts';

const ROOT = dirname(dirname(import.meta.dirname));
const dir = mkdtempSync(join(tmpdir(), 'shoal-summary-'));
afterAll(() => rmSync(dir, { recursive: true }));

const green: Outcome = { passed: 2, skipped: 1, failures: [], files: [] };
const red: Outcome = { passed: 1, skipped: 0, failures: [{ test: 'a', reason: 'b' }], files: [] };

describe('outcomeOf', () => {
  const written = (outcome: Outcome, code: number): Outcome => {
    const file = join(dir, 'outcome.json');
    writeFileSync(file, JSON.stringify(outcome));
    return outcomeOf('run', file, code);
  };

  it('returns the written outcome', () => {
    expect(written(green, 0)).toEqual(green);
    expect(written(red, 1)).toEqual(red);
  });

  it('counts a failed run without a failed test, and one without a report, as failures', () => {
    expect(written(green, 1).failures).toEqual([
      { test: 'run', reason: 'ended with code 1, though no test failed' },
    ]);
    expect(outcomeOf('run', join(dir, 'none.json'), 0).failures).toHaveLength(1);
  });
});

describe('summary', () => {
  it('adds up runs, and mentions skipped tests only if there are any', () => {
    expect(summary(red)).toBe('1 passed, 1 failed');
    expect(summary(sumOf([green, red, ofFailures()]))).toBe('3 passed, 1 failed, 1 skipped');
  });
});

describe('slowest', () => {
  it('lists the ten slowest files of all runs', () => {
    const runs = Array.from({ length: 12 }, (_, i) => ({
      ...green,
      files: [{ file: `f${i}`, ms: i * 1500 }],
    }));
    const lines = slowest(sumOf(runs).files).split('\n');
    expect(lines.slice(0, 2)).toEqual(['slowest files:', '    16.5 s  f11']);
    expect(lines.slice(10)).toEqual(['     3.0 s  f2']);
  });
});

describe('costsOf', () => {
  it('lists the measured files by their processor time, with the sums', () => {
    const waits = { file: 'waits', ms: 30_000, setUpMs: 4_000, processorMs: 5_000 };
    const computes = { file: 'computes', ms: 10_000, setUpMs: 1_000, processorMs: 15_000 };
    const table = costsOf([waits, computes, { file: 'not measured', ms: 1_000 }]);
    expect(table.split('\n').map((line) => line.trim().split(/ {2,}/))).toEqual([
      ['total', 'set-up', 'processor', 'waiting'],
      ['10 s', '1 s', '15 s', '0 s', 'computes'],
      ['30 s', '4 s', '5 s', '25 s', 'waits'],
      ['40 s', '5 s', '20 s', '25 s', '2 files'],
    ]);
  });
});

describe('listOf', () => {
  it('has the first lines of each reason', () => {
    const reason = Array.from({ length: 40 }, (_, i) => `line ${i}`).join('\n\n');
    const lines = listOf([{ test: 'a', reason }, ...red.failures]).split('\n');
    expect(lines.slice(0, 2)).toEqual(['FAILED a', '    line 0']);
    expect(lines.slice(-3)).toEqual(['    (24 more lines)', 'FAILED a', '    b']);
  });

  it('has a limited length', () => {
    const many = Array.from({ length: 500 }, () => ({ test: 'a', reason: 'b'.repeat(10_000) }));
    expect(listOf(many).length).toBeLessThan(10_000);
    expect(listOf(many)).toMatch(/\(475 more failures\)$/);
  });
});

describe('a run of vitest', () => {
  const files = {
    'tests.test.ts': `
      describe('suite', () => {
        it('passes', () => {});
        it.skip('is skipped', () => {});
        it('differs', () => expect({ a: 1, same: 0 }).toEqual({ a: 2, same: 0 }));
        it('throws', () => { throw new TypeError('no such thing'); });
      });
      describe('hook', () => {
        beforeAll(() => { throw new Error('not ready'); });
        it('never runs', () => {});
      });`,
    'good.test.ts': `it('passes', () => {}); it.skip('is skipped', () => {});`,
    'skipped.test.ts': `it.skip('is skipped', () => {});`,
    'broken.test.ts': `import './missing.ts';`,
    'late.test.ts': `it('leaves something behind', () => void Promise.reject(new Error('nobody waits')));`,
  };
  let outcome: Outcome;

  beforeAll(() => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
    const file = join(dir, 'real.json');
    const reporter = join(ROOT, 'test/reporter.ts');
    const { status } = spawnSync(
      join(ROOT, 'node_modules/.bin/vitest'),
      ['run', '--root', dir, '--globals', `--reporter=${reporter}`],
      { cwd: dir, env: { ...process.env, SHOAL_TEST_OUTCOME: file, SHOAL_TEST_RECORD: '1' } },
    );
    outcome = outcomeOf('run', file, status ?? 1);
  }, 120_000);

  it('has all its tests counted', () => {
    expect(outcome).toMatchObject({ passed: 3, skipped: 4 });
  });

  it('names the files whose tests were all skipped', () => {
    expect(unproved(outcome.files).split('\n').slice(1)).toEqual(['    skipped.test.ts']);
  });

  it('names the other files with skipped tests', () => {
    const named = partlySkipped(outcome.files).split('\n').slice(1);
    expect(named).toEqual(['    good.test.ts (1)', '    tests.test.ts (2)']);
  });

  it('records as passed only a file with a passed test and no error', () => {
    const results = validResults(dir, Object.keys(files));
    expect(passesIn(results).map(({ file }) => file)).toEqual(['good.test.ts']);
  });

  it('has a time for each file', () => {
    expect(outcome.files).toHaveLength(5);
    expect(outcome.files.find(({ file }) => file.endsWith('tests.test.ts'))?.ms).toBeGreaterThan(0);
  });

  it.each([
    ['tests.test.ts > suite > differs', /tests\.test\.ts:5.*deeply equal.*-.*"a": 2.*\+.*"a": 1/s],
    ['tests.test.ts > suite > throws', /^TypeError: no such thing/m],
    ['tests.test.ts > hook', /not ready/],
    ['broken.test.ts', /missing\.ts/],
    ['outside of any test', /nobody waits/],
  ])('lists the failure: %s', (test, reason) => {
    const failure = outcome.failures.find((one) => one.test.endsWith(test));
    expect(failure?.reason).toMatch(reason);
  });
});
