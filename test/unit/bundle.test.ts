/**
 * A checkout whose bundle fails runs its sources without a word, so only this test shows that no package can
 * be made.
 */
import { isAscii } from 'node:buffer';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bundle, PROGRAMS } from '../../cli/setup/bundle/bundle.ts';

it('each program can be bundled, in ASCII and without source maps', async () => {
  const out = mkdtempSync(join(tmpdir(), 'shoal-bundle-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  await bundle(out);
  expect(PROGRAMS.filter((program) => !existsSync(join(out, `${program}.js`)))).toEqual([]);
  const files = readdirSync(out, { recursive: true, encoding: 'utf8' });
  expect(files.filter((file) => file.endsWith('.map'))).toEqual([]);
  expect(files.filter((file) => file.endsWith('.js') && !isAscii(readFileSync(join(out, file))))).toEqual([]);
});
