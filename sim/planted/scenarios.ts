/** Runs the named scenarios and transcripts in a copy, for bugs that no seed has found. */
import { spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** Transcripts come first, since they are fast. */
const FOLDERS = ['test/script', 'test/unit/mesh'];
/** Long enough that a busy machine does not look like a found bug. */
const TIMEOUT_MS = 600_000;

interface Report {
  testResults: { assertionResults: { status: string; fullName: string }[] }[];
}

/** Names of the tests that fail with the bug and pass without it. */
export async function failingScenarios(buggy: string, clean: string, folders = FOLDERS): Promise<string[]> {
  for (const folder of folders) {
    const failed = await failuresIn(buggy, folder);
    if (failed.length === 0) continue;
    const anyway = await failuresIn(clean, folder);
    const real = failed.filter((name) => !anyway.includes(name));
    if (real.length > 0) return real;
  }
  return [];
}

async function failuresIn(copy: string, folder: string): Promise<string[]> {
  const file = join(copy, `${folder.replaceAll('/', '-')}.json`);
  const vitest = join(copy, 'node_modules/vitest/vitest.mjs');
  const args = ['run', folder, '--root', copy, `--testTimeout=${TIMEOUT_MS}`];
  const reporter = ['--reporter=json', `--outputFile=${file}`];
  await new Promise((done) => {
    spawn(process.execPath, [vitest, ...args, ...reporter], { stdio: 'ignore', cwd: copy }).on('close', done);
  });
  const { testResults }: Report = JSON.parse(readFileSync(file, 'utf8'));
  rmSync(file);
  return testResults.flatMap(({ assertionResults }) =>
    assertionResults.filter(({ status }) => status === 'failed').map(({ fullName }) => fullName),
  );
}
