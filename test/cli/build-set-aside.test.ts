/** A build in a project's folder where a restore has set files aside. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { refuseSetAside } from '../../cli/actions/build/local.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'shoal-replaced-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

it.each([
  ['uploads', 'uploads', true],
  ['uploads', '\ufeff/uploads/* \r\n', true],
  ['uploads', '**/uploads/', true],
  ['public/uploads', '**/uploads', true],
  ['data/uploads', 'data\n**/uploads', false],
  ['uploads', 'uploads\n**/*-aside-*', false],
  ['.data', '.data\n**/*-aside-*', false],
  ['uploads', '*\n!src', false],
  ['uploads', '# uploads', false],
])('a build after a restore of %s, with the .dockerignore %j, is refused: %s', (name, text, isRefused) => {
  mkdirSync(join(folder, `${name}-aside-20260301-140500`), { recursive: true });
  writeFileSync(join(folder, '.dockerignore'), text);
  const check = expect(() => refuseSetAside(folder));
  if (isRefused) check.toThrow('nothing was built');
  else check.not.toThrow();
});

it('reads the ignore file of the Dockerfile first, as Docker does', () => {
  mkdirSync(join(folder, 'uploads-aside-20260301-140500'));
  writeFileSync(join(folder, 'Dockerfile.dockerignore'), 'uploads');
  expect(() => refuseSetAside(folder)).toThrow('Dockerfile.dockerignore');
});
