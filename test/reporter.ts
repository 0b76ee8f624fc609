/**
 * Writes down for `npm test` how a run of vitest ended, to the file that SHOAL_TEST_OUTCOME names. If
 * SHOAL_TEST_RECORD is set, the result of each file also goes into the record of long tests.
 */
import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { Reporter, SerializedError, TestModule, TestSpecification, Vitest } from 'vitest/node';
import { fingerprintsOf } from './fingerprint.ts';
import { append } from './record.ts';
import { type Failure, type FileTime, type Outcome, ofFailures, sumOf } from './summary.ts';

declare module 'vitest' {
  interface TaskMeta {
    /** Set by `cost.ts`. */
    processorMs?: number;
  }
}

const OUTSIDE = 'outside of any test';

/** The line of the test, what was said, and what differs without what is equal. */
function reasonOf({ name, message, diff, stack = '' }: SerializedError): string {
  const differing = typeof diff === 'string' ? stripVTControlCharacters(diff).match(/^[-+].*$/gm) : null;
  const place = stack.match(/at .*\.test\.ts:\d+.*$/m);
  const said = name === undefined || name === 'AssertionError' ? message : `${name}: ${message}`;
  return [...(place ?? []), stripVTControlCharacters(said), ...(differing ?? [])].join('\n');
}

function failuresIn(module: TestModule): Failure[] {
  const file = relative(process.cwd(), module.moduleId);
  const failures: Failure[] = [];
  const add = (name: string, errors: readonly SerializedError[] = []): void => {
    failures.push({ test: `${file}${name && ` > ${name}`}`, reason: errors.map(reasonOf).join('\n') });
  };
  // a file that cannot be loaded, or a hook that fails, has no test that could
  if (module.errors().length > 0) add('', module.errors());
  for (const suite of module.children.allSuites()) {
    if (suite.errors().length > 0) add(suite.fullName, suite.errors());
  }
  for (const test of module.children.allTests('failed')) add(test.fullName, test.result().errors);
  if (module.state() === 'queued' || module.state() === 'pending') add('', [{ message: 'did not finish' }]);
  return failures;
}

/** True if a file has caused an error that no test has caught. */
const isOf = (module: TestModule, error: SerializedError): boolean =>
  error['VITEST_TEST_PATH'] === module.moduleId;

function timesOf(module: TestModule): Omit<FileTime, 'file'> {
  const { collectDuration, duration } = module.diagnostic();
  const ms = collectDuration + duration;
  const { processorMs } = module.meta();
  if (processorMs === undefined) return { ms };
  const tests = [...module.children.allTests()];
  const testsMs = tests.reduce((sum, test) => sum + (test.diagnostic()?.duration ?? 0), 0);
  return { ms, setUpMs: Math.max(0, ms - testsMs), processorMs };
}

function outcomeOf(module: TestModule, unhandled: readonly SerializedError[]): Outcome {
  const file = relative(process.cwd(), module.moduleId);
  const count = (state: 'passed' | 'skipped' | 'pending'): number =>
    [...module.children.allTests(state)].length;
  const late = unhandled.filter((error) => isOf(module, error));
  const failures = [
    ...failuresIn(module),
    ...late.map((error) => ({ test: `${file} > ${OUTSIDE}`, reason: reasonOf(error) })),
  ];
  const isSkipped = count('passed') + failures.length === 0;
  const skipped = count('skipped') + count('pending');
  return {
    passed: count('passed'),
    skipped,
    failures,
    files: [{ file, ...timesOf(module), ...(isSkipped && { isSkipped }), ...(skipped > 0 && { skipped }) }],
  };
}

function write(
  modules: readonly TestModule[],
  unhandled: readonly SerializedError[],
  others: readonly Failure[],
): void {
  const outcome = sumOf([...modules.map((module) => outcomeOf(module, unhandled)), ofFailures(...others)]);
  writeFileSync(process.env['SHOAL_TEST_OUTCOME'] ?? '/dev/stdout', JSON.stringify(outcome));
}

export default class OutcomeReporter implements Reporter {
  readonly #left = new Set<string>();
  readonly #ended: TestModule[] = [];
  #vitest: Vitest | undefined;
  /** The fingerprints at the start of the run. Empty if the run is not recorded. */
  #fingerprints = new Map<string, string>();

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    for (const { moduleId } of files) this.#left.add(moduleId);
    const paths = files.map(({ moduleId }) => relative(process.cwd(), moduleId));
    if (process.env['SHOAL_TEST_RECORD']) this.#fingerprints = fingerprintsOf(process.cwd(), paths);
  }

  /** A file whose sources have changed during the run has proved neither version, so it is not recorded. */
  #record(module: TestModule, unhandled: readonly SerializedError[]): void {
    const root = process.cwd();
    const file = relative(root, module.moduleId);
    const fingerprint = this.#fingerprints.get(file);
    if (fingerprint === undefined || fingerprint !== fingerprintsOf(root, [file]).get(file)) return;
    append(root, { file, fingerprint, outcome: outcomeOf(module, unhandled) });
  }

  /** A run that is killed has told what it had found by then. */
  onTestModuleEnd(module: TestModule): void {
    const unhandled = (this.#vitest?.state.getUnhandledErrors() ?? []) as SerializedError[];
    this.#ended.push(module);
    this.#left.delete(module.moduleId);
    this.#record(module, unhandled);
    const left = [...this.#left].map((id) => ({
      test: relative(process.cwd(), id),
      reason: 'did not finish',
    }));
    write(this.#ended, unhandled, left);
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    // An error may have come after the end of its file.
    for (const module of modules)
      if (unhandled.some((error) => isOf(module, error))) this.#record(module, unhandled);
    const others = unhandled.filter((error) => !modules.some((module) => isOf(module, error)));
    write(
      modules,
      unhandled,
      others.map((error) => ({ test: OUTSIDE, reason: reasonOf(error) })),
    );
  }
}
