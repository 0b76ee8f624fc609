/** The launcher `cli/shoal` in processes of its own: its choice of Node, `shoal agent`, and closed pipes. */
import { execFile, spawn } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { PROGRAMS } from '../../../cli/setup/bundle/bundle.ts';
import { service, startFakeAgent } from '../../cli/fake-agent.ts';

const ROOT = join(import.meta.dirname, '../../..');
const exec = promisify(execFile);

const AGENT = `const flags: string[] = process.argv.slice(2);
console.log(JSON.stringify({ flags, pid: process.pid, socket: process.env.SHOAL_SOCKET }));
process.exitCode = 7;
`;

/** a copy of the installation, whose agent only prints its flags */
let root: string;
let shoal: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'shoal-root-'));
  shoal = join(root, 'cli/shoal');
  for (const path of ['cli', 'protocol', 'agent/base', 'agent/features', 'package.json'])
    cpSync(join(ROOT, path), join(root, path), { recursive: true });
  for (const program of PROGRAMS.filter((path) => path.startsWith('agent/'))) plant(`${program}.ts`, '');
  plant('agent/main.ts', AGENT);
});
afterEach(() => rmSync(root, { recursive: true }));

function plant(file: string, text: string): void {
  mkdirSync(dirname(join(root, file)), { recursive: true });
  writeFileSync(join(root, file), text);
}

const linkModules = (): void => symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'));

const plantNode = (version: string): string => {
  const folder = join(root, 'bin');
  mkdirSync(folder);
  writeFileSync(
    join(folder, 'node'),
    `#!/bin/sh\n[ "$1" = --version ] && echo ${version} || echo "ran $*"\n`,
  );
  chmodSync(join(folder, 'node'), 0o755);
  return `${folder}:/usr/bin:/bin`;
};

describe('the launcher', () => {
  it('uses the Node that is installed beside it, even when called through a link', async () => {
    linkModules();
    symlinkSync(shoal, join(root, 'link'));
    const { stdout } = await exec(join(root, 'link'), ['version'], { env: { PATH: '/usr/bin:/bin' } });
    expect(stdout).toMatch(/^shoal \d/);
  });

  it("uses the caller's Node if that is new enough", async () => {
    const { stdout } = await exec(shoal, ['ps', 'a b'], { env: { PATH: plantNode('v26.1.0') } });
    expect(stdout).toBe(`ran -- ${root}/cli/main.ts ps a b\n`);
  });

  it("leaves the caller's variables as they are, since compose files may use them", async () => {
    linkModules();
    const own = { root: 'a', node: 'b', main: 'c', cache: 'd', boot: 'e', bundle: 'f' };
    plant('agent/main.ts', 'console.log(JSON.stringify(process.env));');
    const { stdout } = await exec(shoal, ['agent'], { env: { PATH: process.env.PATH, ...own } });
    expect(JSON.parse(stdout)).toMatchObject(own);
  });

  it('runs on a system that has only the tools of macOS, for which npm brings a Node too', async () => {
    linkModules();
    mkdirSync(join(root, 'bin'));
    // macOS has no flock.
    for (const tool of ['readlink', 'find', 'mkdir', 'sed'])
      symlinkSync(`/usr/bin/${tool}`, join(root, 'bin', tool));
    const { stdout } = await exec(shoal, ['version'], { env: { PATH: join(root, 'bin') } });
    expect(stdout).toMatch(/^shoal \d/);
    const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
    const nodes = Object.values<{ os?: string; cpu?: string; bin?: { node?: string } }>(packages);
    expect(nodes.filter(({ os, bin }) => os === 'darwin' && bin?.node).map(({ cpu }) => cpu)).toEqual([
      'arm64',
      'x64',
    ]);
  });

  it('explains why a package has no program', async () => {
    const installed = join(root, 'project', 'node_modules', 'shoal', 'cli', 'shoal');
    cpSync(shoal, installed);
    const stderr = expect.stringContaining('--ignore-scripts');
    await expect(exec(installed, ['ps'])).rejects.toMatchObject({ code: 1, stderr });
  });

  it("says what to do if the caller's Node is too old", async () => {
    const failed = exec(shoal, ['ps'], { env: { PATH: plantNode('v24.1.0') } });
    await expect(failed).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining('npm install') });
  });

  it('names the package to install if its Node lacks libatomic', async () => {
    const PATH = plantNode('v24.1.0');
    plant('bin/ldd', '#!/bin/sh\necho "\tlibatomic.so.1 => not found"');
    chmodSync(join(root, 'bin/ldd'), 0o755);
    const stderr = expect.stringMatching(/^shoal: .*libatomic1.*\n$/);
    await expect(exec(shoal, ['ps'], { env: { PATH } })).rejects.toMatchObject({ code: 1, stderr });
  });
});

describe('a checkout', () => {
  const printing = (word: string): string => `console.log('${word}', import.meta.filename);`;
  const agent = async (): Promise<string[]> => (await exec(shoal, ['agent'])).stdout.trim().split(' ');

  it('runs a bundle, and makes a new one only when a source has changed', async () => {
    linkModules();
    plant('agent/main.ts', printing('größe→1'));
    const [word, first = ''] = await agent();
    expect([word, first]).toEqual([
      'größe→1',
      expect.stringMatching(/\/\.build\/bundle-\w+\/agent\/main\.js$/),
    ]);
    expect(await agent()).toEqual([word, first]);
    plant('agent/main.ts', printing('changed'));
    expect(await agent()).toEqual(['changed', expect.not.stringContaining(first)]);
    expect(existsSync(first), 'an agent may still run from the first bundle').toBe(true);
  });

  it('runs its sources if no bundle can be made, and says so', async () => {
    linkModules();
    writeFileSync(join(root, '.build'), 'no folder');
    plant('agent/main.ts', printing('source'));
    expect(await agent()).toEqual(['source', join(root, 'agent/main.ts')]);
    const { stderr } = await exec(shoal, ['agent']);
    expect(stderr).toMatch(/^shoal: cannot build the bundle in .*checkout\.ts`\n$/);
    rmSync(join(root, '.build'));
    expect(await exec(shoal, ['agent'])).toMatchObject({ stderr: '' });
  });
});

describe('shoal agent', () => {
  it('replaces its process by the agent, which gets all flags and sets the exit code', async () => {
    linkModules();
    const child = spawn(shoal, ['agent', '--json', '--socket', '/x', '--label', 'a=b', '--help']);
    let out = '';
    child.stdout.on('data', (chunk) => {
      out += chunk;
    });
    const code = await new Promise((resolve) => child.on('close', resolve));
    const flags = ['--json', '--socket', '/x', '--label', 'a=b', '--help'];
    expect(JSON.parse(out)).toMatchObject({ flags, pid: child.pid });
    expect(code).toBe(7);
  });

  it('passes on a --socket that stands before the command', async () => {
    linkModules();
    const failed = exec(shoal, ['--socket', '/y', 'agent']);
    await expect(failed).rejects.toMatchObject({ stdout: expect.stringContaining('"socket":"/y"') });
  });
});

it('a command whose output does not fit on the disk fails with one line', async () => {
  linkModules();
  const failed = exec('/bin/sh', ['-c', '"$0" --help > /dev/full', shoal]);
  const stderr = expect.stringMatching(/^shoal: .*ENOSPC.*\n$/);
  await expect(failed).rejects.toMatchObject({ code: 1, stderr });
});

describe('a command whose reader stops early', () => {
  it('ends without an error', async () => {
    linkModules();
    const many = Array.from({ length: 5_000 }, (_, index) => service({ name: `service-number-${index}` }));
    const agent = await startFakeAgent({ 'GET /services': () => many });
    const { stdout, stderr } = await exec('/bin/sh', [
      '-c',
      '"$0" services --socket "$1" | head -1',
      shoal,
      agent.socket,
    ]);
    await agent.close();
    expect(stdout).toMatch(/^.+\n$/);
    expect(stderr).toBe('');
  });
});
