/** A checkout whose bundle fails runs its sources without a word, so only this test shows that no package can be made. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bundle, PROGRAMS } from '../../cli/setup/bundle/bundle.ts';

it('each program can be bundled', async () => {
  const out = mkdtempSync(join(tmpdir(), 'shoal-bundle-'));
  onTestFinished(() => rmSync(out, { recursive: true }));
  await bundle(out);
  expect(PROGRAMS.filter((program) => !existsSync(join(out, `${program}.js`)))).toEqual([]);
});
