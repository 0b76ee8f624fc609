/** Files in a project's folder that `git pull` or a restore has replaced (rule D25). */
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FolderBook, lookAt } from '../../../agent/drivers/engine/folder-book.ts';
import { refuseSetAside } from '../../../cli/build/set-aside.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'shoal-replaced-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

it.each([
  ['app.conf', 'accepted'],
  ['app.db', 'replaced'],
])('a new %s counts as %s', (name, change) => {
  const path = join(folder, name);
  writeFileSync(path, 'old');
  const { id } = lookAt(path)!;
  writeFileSync(`${path}.new`, 'new');
  renameSync(`${path}.new`, path);
  expect(new FolderBook(undefined).changeOf(path, id)).toBe(change);
});

it.each([
  ['uploads', 'uploads', true],
  ['uploads', '\ufeff/uploads/* \r\n', true],
  ['uploads', '**/uploads/', true],
  ['uploads', 'uploads\n**/*-aside-*', false],
  ['.data', '.data\n**/*-aside-*', false],
  ['uploads', '*\n!src', false],
  ['uploads', '# uploads', false],
])('a build after a restore of %s, with the .dockerignore %j, is refused: %s', (name, text, isRefused) => {
  mkdirSync(join(folder, `${name}-aside-20260301-140500`));
  writeFileSync(join(folder, '.dockerignore'), text);
  const check = expect(() => refuseSetAside(folder));
  if (isRefused) check.toThrow('nothing was built');
  else check.not.toThrow();
});
