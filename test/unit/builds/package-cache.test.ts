/** The package that `host add` has built serves the next command, unless it is outdated or damaged. */
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NODE, readPackage, writePackage } from '../../../cli/install/archive.ts';
import { cachedPackage, cachePackage } from '../../../cli/setup/provision/packages.ts';

vi.mock('../../../cli/base/process/own-version.ts', async (original) => ({
  ...(await original<object>()),
  OWN_VERSION: { version: '1.0.0', build: 'new' },
}));

it.each(['new', 'old'])('only a whole package of this build is used again (%s)', async (build) => {
  const work = mkdtempSync(join(tmpdir(), 'shoal-cache-'));
  onTestFinished(() => rmSync(work, { recursive: true }));
  const job = { work, context: { io: { env: { HOME: work } } } } as never;
  const [manifest, node, file] = [join(work, 'manifest'), join(work, 'node'), join(work, 'made.tgz')];
  writeFileSync(manifest, JSON.stringify({ name: 'shoal', version: '1.0.0', build }));
  writeFileSync(node, `${'\x7fELF'.padEnd(18)}\x3e\0`);
  const paths = ['package.json', 'cli/install/install.sh', 'cli/shoal', 'README.md', 'LICENSE'];
  await writePackage(new Map(paths.map((path) => [path, manifest])).set(NODE, node), file);
  const made = await readPackage(file);
  cachePackage(job, made);
  expect((await cachedPackage(job, 'x64'))?.sha256).toBe(build === 'new' ? made.sha256 : undefined);
  expect(await cachedPackage(job, 'arm64')).toBeNull();
  truncateSync(join(work, '.cache/shoal/linux-x64.tgz'), 100);
  expect(await cachedPackage(job, 'x64')).toBeNull();
});
