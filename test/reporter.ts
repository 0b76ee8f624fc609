/** Writes down for `npm test` how a run of vitest ended, to the file that SHOAL_TEST_OUTCOME names. */
import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { Reporter, SerializedError, TestModule, TestSpecification } from 'vitest/node';
import type { Failure, FileTime, Outcome } from './summary.ts';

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
  if (module.state() === 'queued' || module.state() === 'pending') add('', [{ message: 'did not end' }]);
  return failures;
}

function timeOf(module: TestModule): FileTime {
  const { collectDuration, duration } = module.diagnostic();
  return { file: relative(process.cwd(), module.moduleId), ms: collectDuration + duration };
}

function write(modules: readonly TestModule[], others: readonly Failure[]): void {
  const count = (state: 'passed' | 'skipped' | 'pending'): number =>
    modules.reduce((sum, module) => sum + [...module.children.allTests(state)].length, 0);
  const outcome: Outcome = {
    passed: count('passed'),
    skipped: count('skipped') + count('pending'),
    failures: [...modules.flatMap(failuresIn), ...others],
    files: modules.map(timeOf),
  };
  writeFileSync(process.env['SHOAL_TEST_OUTCOME'] ?? '/dev/stdout', JSON.stringify(outcome));
}

export default class OutcomeReporter implements Reporter {
  readonly #left = new Set<string>();
  readonly #ended: TestModule[] = [];

  onTestRunStart(files: readonly TestSpecification[]): void {
    for (const { moduleId } of files) this.#left.add(moduleId);
  }

  /** A run that is killed has told what it had found by then. */
  onTestModuleEnd(module: TestModule): void {
    this.#ended.push(module);
    this.#left.delete(module.moduleId);
    write(
      this.#ended,
      [...this.#left].map((id) => ({ test: relative(process.cwd(), id), reason: 'did not end' })),
    );
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    write(
      modules,
      unhandled.map((error) => ({ test: 'outside of any test', reason: reasonOf(error) })),
    );
  }
}
