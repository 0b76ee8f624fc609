/** A folder that a checkout has made counts as empty, and any data makes it filled (rule D20). */
import { mkdirSync, mkdtempSync, opendirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { isEmptyFolder } from '../../protocol/base/formats/empty-folder.ts';

it('placeholders and empty folders are no data, but a hidden or deep file is', () => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-empty-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'pg', 'base'), { recursive: true });
  for (const name of ['.gitkeep', 'pg/.gitignore', 'README.md']) writeFileSync(join(root, name), '');
  expect(isEmptyFolder(root, opendirSync)).toBe(true);
  for (const name of ['.env', 'pg/base/1']) {
    writeFileSync(join(root, name), '');
    expect(isEmptyFolder(root, opendirSync)).toBe(false);
    rmSync(join(root, name));
  }
  expect(isEmptyFolder(join(root, 'none'), opendirSync)).toBe(false);
});
