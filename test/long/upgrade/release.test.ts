// `npm run release` makes all packages on one machine. Needs npm's registry.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  filesOf,
  NODE,
  PROCESSORS,
  packageName,
  processorOf,
  readPackage,
  type Target,
} from '../../../cli/install/archive.ts';
import { makePackage, unpack } from '../../../cli/install/make.ts';
import { REPO } from '../../hosts/agent.ts';
import { must } from '../../hosts/run.ts';
import { VERSION } from './published.ts';
import { npmEnv, PACK_MS } from './released.ts';

const dir = mkdtempSync(join(tmpdir(), 'shoal-release-'));
const fileOf = (target: Target): string => join(dir, packageName(VERSION, target));
const machineCodeIn = (folder: string) =>
  [...filesOf(folder)].filter(([path]) => /\.(node|v24|so\.1)$/.test(path));

afterAll(() => rmSync(dir, { recursive: true }));

beforeAll(async () => {
  await must(['env', '-C', REPO, 'npm', 'run', 'release', '--', dir], { env: npmEnv(), timeoutMs: PACK_MS });
  await must(['env', '-C', dir, 'sh', '-c', 'sha256sum --check *.sha256']);
});

// A program for macOS begins with the mark of its format and the number of its processor.
it.each([
  ['darwin-x64', ['cffaedfe07000001']],
  ['darwin-arm64', ['cffaedfe0c000001']],
  ['any', []],
] as const)('the package %s has no machine code but its own Node', async (target, starts) => {
  const code = machineCodeIn(await unpack(fileOf(target), dir));
  expect(code.map(([, source]) => readFileSync(source).toString('hex', 0, 8))).toEqual(starts);
});

it('npm installs the package without Node, which can make a working package for a host', async () => {
  const prefix = join(dir, 'npm');
  await must(['npm', 'install', '--global', '--offline', '--prefix', prefix, fileOf('any')], {
    env: npmEnv(),
  });
  expect(await must([join(prefix, 'bin/shoal'), '--version'], { env: npmEnv() })).toContain(VERSION);
  const processor = process.arch === 'arm64' ? 'arm64' : 'x64';
  const made = await makePackage(join(prefix, 'lib/node_modules/shoal/dist'), processor, dir);
  expect(await readPackage(made)).toMatchObject({ version: VERSION, processor });
  expect(await must([join(await unpack(made, dir), 'cli/shoal'), 'agent', '--help'])).toContain('--data-dir');
});

it('each package for Linux has Node and the libraries for its own processor, and for no other', async () => {
  for (const processor of PROCESSORS) {
    const folder = await unpack(fileOf(`linux-${processor}`), dir);
    const code = machineCodeIn(folder);
    expect(new Set(code.map(([, source]) => processorOf(readFileSync(source))))).toEqual(
      new Set([processor]),
    );
    for (const part of ['node.v24', 'libatomic', 'koffi', 'classic-level'])
      expect(code.map(([path]) => path)).toContainEqual(expect.stringContaining(part));
    const load = "require('koffi').load(null); require('classic-level')";
    if (processor === process.arch) await must(['env', '-C', join(folder, 'dist'), NODE, '-e', load]);
  }
});
