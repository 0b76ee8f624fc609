// `npm run release` makes the packages of both processors on one machine. Needs npm's registry.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { filesOf, NODE, PROCESSORS, processorOf } from '../../../cli/install/archive.ts';
import { unpack } from '../../../cli/install/make.ts';
import { REPO } from '../../hosts/agent.ts';
import { must } from '../../hosts/run.ts';
import { npmEnv, PACK_MS } from './released.ts';

it('each package has Node and both libraries for its own processor, and for no other', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-release-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  await must(['env', '-C', REPO, 'npm', 'run', 'release', '--', dir], { env: npmEnv(), timeoutMs: PACK_MS });
  await must(['env', '-C', dir, 'sh', '-c', 'sha256sum --check *.sha256']);
  for (const processor of PROCESSORS) {
    const name = readdirSync(dir).find((file) => file.endsWith(`-linux-${processor}.tgz`)) ?? '';
    const folder = await unpack(join(dir, name), dir);
    const code = [...filesOf(folder)].filter(([path]) => /\.(node|v24)$/.test(path));
    expect(new Set(code.map(([, source]) => processorOf(readFileSync(source))))).toEqual(
      new Set([processor]),
    );
    for (const part of ['node.v24', 'koffi', 'classic-level'])
      expect(code.map(([path]) => path)).toContainEqual(expect.stringContaining(part));
    // The agent goes on without a word if koffi does not load.
    const load = "require('koffi').load(null); require('classic-level')";
    if (processor === process.arch) await must(['env', '-C', join(folder, 'dist'), NODE, '-e', load]);
  }
});
