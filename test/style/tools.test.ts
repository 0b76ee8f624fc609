/**
 * Runs the type checker, the linter and the formatter with the project's settings, on the project and on
 * planted faults.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ROOT } from './tree.ts';

interface Outcome {
  ok: boolean;
  text: string;
}

function run(tool: 'tsc' | 'biome', args: string[], cwd = ROOT): Outcome {
  const { status, stdout, stderr } = spawnSync(join(ROOT, 'node_modules/.bin', tool), args, {
    cwd,
    encoding: 'utf8',
    // The type checker is a Go program. It needs a third less time if it collects garbage more rarely.
    env: { ...process.env, GOGC: '400' },
  });
  return { ok: status === 0, text: `${stdout}${stderr}` };
}

const mended = (outcome: Outcome, how: string): void => {
  expect(outcome.ok, `${how}\n${outcome.text}`).toBe(true);
};

/** Several checkers repeat much of each other's work, and the other cores are busy with tests. */
const ONE_CHECKER = ['--noEmit', '--checkers', '1'];

// The tools read the whole project, which takes long while other tests run.
describe('this project has no faults of', { timeout: 180_000 }, () => {
  test('types', () =>
    mended(run('tsc', ['-p', 'tsconfig.json', ...ONE_CHECKER]), 'run: npx tsc -p tsconfig.json'));
  test('types in the core, which must not use Node or a browser', () =>
    mended(
      run('tsc', ['-p', 'protocol/tsconfig.json', ...ONE_CHECKER]),
      'run: npx tsc -p protocol/tsconfig.json',
    ));
  test("types in the console's page, which must not use Node", () =>
    mended(
      run('tsc', ['-p', 'cli/console/page/tsconfig.json', ...ONE_CHECKER]),
      'run: npx tsc -p cli/console/page/tsconfig.json',
    ));
  test('lint and format', () =>
    mended(run('biome', ['check', '--reporter=summary']), 'run: npx biome check --write'));
});

let sandbox: string;

beforeAll(() => {
  sandbox = mkdtempSync(join(tmpdir(), 'shoal-style-'));
  for (const file of ['tsconfig.json', 'protocol/tsconfig.json', 'biome.json', 'package.json']) {
    mkdirSync(dirname(join(sandbox, file)), { recursive: true });
    cpSync(join(ROOT, file), join(sandbox, file));
  }
  symlinkSync(join(ROOT, 'node_modules'), join(sandbox, 'node_modules'));
});

afterAll(() => rmSync(sandbox, { recursive: true, force: true }));

/** Runs the tool on a project with only these files, and returns its result. */
function judge(tool: 'tsc' | 'biome', args: string[], files: Record<string, string>): Outcome {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(sandbox, path)), { recursive: true });
    writeFileSync(join(sandbox, path), text);
  }
  try {
    return run(tool, args, sandbox);
  } finally {
    for (const path of Object.keys(files)) rmSync(join(sandbox, path));
  }
}

/**
 * Gives each fault a file, and lets one run of the type checker judge all: its start takes most of its time.
 */
function refusedByTypes(
  project: string,
  folder: string,
  faults: [what: string, said: string, text: string][],
): void {
  let outcome: Outcome;
  beforeAll(() => {
    const files = faults.map(([, , text], at) => [`${folder}/a${at}.ts`, text]);
    outcome = judge('tsc', ['-p', project, '--noEmit'], Object.fromEntries(files));
  });
  for (const [at, [what, said]] of faults.entries())
    test(what, () => {
      expect(outcome.ok).toBe(false);
      expect(outcome.text).toMatch(new RegExp(`${folder}/a${at}\\.ts.*${said}`));
    });
}

function passesTypes(project: string, files: Record<string, string>): void {
  test('(and clean code passes)', () =>
    mended(judge('tsc', ['-p', project, '--noEmit'], files), 'a clean file'));
}

describe('the core must not use', () => {
  const uses: [name: string, text: string][] = [
    ['node:fs', "import { readFileSync } from 'node:fs';\nexport const read = readFileSync;\n"],
    ['setTimeout', 'export const a = (): void => void setTimeout(() => undefined, 1);\n'],
    ['console', "console.log('a');\nexport {};\n"],
    ['process', 'export const a = process.pid;\n'],
    ['performance', 'export const a = performance.now();\n'],
    ['crypto', 'export const a = crypto.randomUUID();\n'],
    ['Buffer', "export const a = Buffer.from('a');\n"],
    ['fetch', "export const a = fetch('a');\n"],
    ['document', 'export const a = document;\n'],
  ];
  refusedByTypes(
    'protocol/tsconfig.json',
    'protocol',
    uses.map(([name, text]) => [name, `'${name}'`, text]),
  );
  passesTypes('protocol/tsconfig.json', { 'protocol/a.ts': 'export const a = new Map([[1, 2]]).size;\n' });
});

describe('the type checker refuses', () => {
  refusedByTypes('tsconfig.json', 'agent', [
    ['an enum', 'TS1294', 'export enum A { a }\n'],
    ['a parameter property', 'TS1294', 'export class A {\n  constructor(readonly a: number) {}\n}\n'],
    [
      'an import of types that is not marked as one',
      'TS1484',
      "import { ListenOptions } from 'node:net';\nexport type A = ListenOptions;\n",
    ],
    ['an implicit any', 'TS7006', 'export const a = (b) => b;\n'],
    ['an index that may be out of range', 'TS2322', 'export const a: number = [1][3];\n'],
    ['an unused name', 'TS6133', 'const a = 1;\nexport {};\n'],
  ]);
  passesTypes('tsconfig.json', { 'agent/a.ts': 'export const a = process.pid;\n' });
});

describe('the linter refuses', () => {
  test.each([
    ['any', 'noExplicitAny', 'export const a: any = 1;\n'],
    ['an unused import', 'noUnusedImports', "import { join } from 'node:path';\n"],
    ['a loop over a constant', 'noConstantCondition', 'while (false) {\n  Object();\n}\n'],
  ])('%s', (_what, rule, text) => {
    const { ok, text: said } = judge('biome', ['lint', '--error-on-warnings'], { 'agent/a.ts': text });
    expect(ok).toBe(false);
    expect(said).toContain(rule);
  });

  test('(and clean code passes)', () =>
    mended(judge('biome', ['check'], { 'agent/a.ts': 'export const a = 1;\n' }), 'a clean file'));
});

test('the formatter refuses double quotes and tabs', () => {
  expect(
    judge('biome', ['format'], { 'agent/a.ts': 'export const a = () => {\n\treturn "a";\n};\n' }).ok,
  ).toBe(false);
});
