// The manual's command for installing from a git address, with an npm that refuses such addresses by default.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildOf } from '../../../cli/setup/bundle/build.ts';
import { REPO } from '../../hosts/agent.ts';
import { must, ok, run } from '../../hosts/run.ts';
import { npmEnv, PACK_MS } from './released.ts';

const NPM = 'npm@12.2.3';

function flagsInManual(): string[] {
  const manual = readFileSync(join(REPO, 'docs/install.md'), 'utf8');
  const flags = /^npm install (.+) git\+https:/m.exec(manual)?.[1];
  if (flags === undefined) throw new Error('docs/install.md has no line that installs from a git address');
  return flags.split(' ');
}

it.skipIf(!existsSync(join(REPO, '.git')))(
  "npm 12 installs shoal from git with the manual's flags",
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'shoal-npm-'));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const options = { env: npmEnv(), timeoutMs: PACK_MS };
    const clone = join(dir, 'clone');
    const prefix = join(dir, 'global');
    await must(['git', 'clone', '--quiet', REPO, clone]);
    await must(['npm', 'install', '--prefix', dir, '--prefer-offline', NPM], options);
    const npm = [process.execPath, join(dir, 'node_modules/npm/bin/npm-cli.js')];
    const install = (flags: string[]) =>
      run(
        [
          'env',
          '-C',
          dir,
          ...npm,
          'install',
          ...flags,
          '--prefer-offline',
          '--prefix',
          prefix,
          `git+file://${clone}`,
        ],
        options,
      );

    expect((await install(['-g'])).stderr).toContain('EALLOWGIT');
    ok(await install(flagsInManual()));
    expect(await must([join(prefix, 'bin/shoal'), '--version'])).toContain(`(${buildOf(clone)})`);
  },
);
