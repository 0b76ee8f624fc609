// `long/vm/readme.test.ts` expects certain words in no log. That proves nothing once their message is
// reworded.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { WRONG_DIAGNOSES } from '../long/vm/wrong-diagnoses.ts';

const ROOT = join(import.meta.dirname, '../..');
const COMMENT = /^\s*(\/\/|\/?\*)/;

it('each wrong diagnosis that the virtual machines look for is still a message', () => {
  const files = globSync('{agent,cli,protocol}/**/*.ts', { cwd: ROOT });
  const lines = files.flatMap((file) => readFileSync(join(ROOT, file), 'utf8').split('\n'));
  const code = lines.filter((line) => !COMMENT.test(line)).join('\n');
  expect(WRONG_DIAGNOSES.filter(([, words]) => !code.includes(words))).toEqual([]);
});
