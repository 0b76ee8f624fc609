/** The history says how each deploy ended, and who shipped which commit. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { run } from '../../../cli/main.ts';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

const ENV = { PATH: process.env['PATH']!, USER: 'ops', GIT_CONFIG_NOSYSTEM: '1' };

function createProject(stack: string, gitName?: string) {
  const cwd = join(host.dir, stack);
  mkdirSync(cwd);
  const env = { ...ENV, GIT_CEILING_DIRECTORIES: host.dir };
  const git = (...args: string[]) => execFileSync('git', args, { cwd, env, stdio: 'pipe' }).toString().trim();
  const write = (image: string) => {
    const web = { image, labels: image === 'bad' ? { exit: '1' } : {} };
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { web } }));
  };
  write('web:1');
  if (gitName !== undefined) {
    git('init');
    git('config', 'user.name', gitName);
    git('config', 'user.email', 'ops@example.test');
  }
  const commit = () => {
    git('add', 'compose.yaml');
    git('commit', '-m', 'change');
    return git('rev-parse', '--short', 'HEAD');
  };
  const cli = (...args: string[]) => shoal(args, { socket: host.socket, cwd, env });
  return { cwd, env, git, write, commit, cli };
}

/** Returns the history as a terminal of 100 columns shows it. */
async function history(name: string): Promise<string> {
  let text = '';
  const write = (data: unknown) => {
    text += data;
    return true;
  };
  const stdout = { isTTY: true, columns: 100, write, once: () => undefined };
  const env = { SHOAL_SOCKET: host.socket, NO_COLOR: '1' };
  expect(await run(['history', name], { stdout, stderr: stdout, env, cwd: '/' }), text).toBe(0);
  expect(text.split('\n').filter((line) => line.length > 100)).toEqual([]);
  return text;
}

it('shows the commit, marks changed files, and tells two git names on one account apart', async () => {
  const { cwd, env, git, write, commit, cli } = createProject('shop', 'First Name');
  const hash = commit();
  writeFileSync(join(cwd, 'untracked'), '');
  const fromElsewhere = ['deploy', '-f', join(cwd, 'compose.yaml'), '-m', 'open the shop'];
  expect((await shoal(fromElsewhere, { socket: host.socket, env })).code).toBe(0);
  git('config', 'user.name', 'Second Name');
  write('web:2');
  expect((await cli('compose', 'up', '-d', '--message', 'new prices')).code).toBe(0);
  for (const name of ['shop', 'shop_web']) {
    const text = await history(name);
    expect(text).toMatch(
      new RegExp(`^1 .* worked +First Name \\(ops on h1\\) +${hash} +open the shop$`, 'm'),
    );
    expect(text).toMatch(
      new RegExp(`^2 .* worked +Second Name \\(ops on h1\\) +${hash}\\+changes +new prices$`, 'm'),
    );
  }
  const elsewhere = { socket: host.socket, env, cwd: host.dir };
  write('web:2b');
  await shoal(['compose', '-f', join(cwd, 'compose.yaml'), 'up', '-d'], elsewhere);
  expect(await history('shop')).toMatch(new RegExp(`^3 .* Second Name .* ${hash}\\+changes +-$`, 'm'));
  await cli('update', 'shop_web', '--image', 'web:3', '-m', 'hotfix');
  expect(await history('shop_web')).toMatch(/^4 .* Second Name \(ops on h1\) +- +hotfix$/m);
  await cli('rollback', 'shop_web', '-m', 'no good');
  expect(await history('shop_web')).toMatch(/^5 .* Second Name \(ops on h1\) +- +no good$/m);
});

it.each(['no-repository', 'no-commit', 'no-git', 'hanging-git'])(
  'deploys silently with %s',
  async (stack) => {
    const { cwd, env, git } = createProject(stack);
    if (stack === 'no-commit') git('init');
    if (stack.endsWith('git')) env.PATH = cwd;
    if (stack === 'hanging-git')
      writeFileSync(join(cwd, 'git'), '#!/bin/sh\nexec /bin/sleep 600\n', { mode: 0o755 });
    const { code, out, err } = await shoal(['deploy', stack], { socket: host.socket, cwd, env });
    expect(code, err).toBe(0);
    expect((out + err).replaceAll(stack, '')).not.toMatch(/git|fatal/);
    expect(await history(stack)).toMatch(/^DEPLOY +WHEN +VERDICT +BY\n1 .* worked +ops on h1\n/);
  },
);

it('shows an undone deploy with its cause, once', async () => {
  const { write, commit, cli } = createProject('wiki', 'First Name');
  await cli('deploy');
  write('bad');
  const hash = commit();
  expect((await cli('deploy', '-m', 'risky')).code).toBe(1);
  for (const name of ['wiki', 'wiki_web']) {
    const text = await history(name);
    expect(text).toMatch(new RegExp(`^2 .* undone +First Name .* ${hash} +risky$`, 'm'));
    expect(text.match(/^ +cause: \S/gm)).toHaveLength(1);
  }
});

it('keeps a hostile message and name from the terminal', async () => {
  const { cli } = createProject('blog', `A\u001b[2J\nB ${'long '.repeat(200)}`);
  const message = `one\n9  forged\u001b]0;title\u0007 \u202etwo & 100% ${'word '.repeat(60)}`;
  expect((await cli('deploy', '-m', message)).code).toBe(0);
  const text = await history('blog');
  expect(text).not.toMatch(/[^\P{Cc}\n]|\u202e|^9/mu);
  expect(text).toMatch(/one 9 +forged.*two & 100%/);
});

it('refuses a message that is too long, before anything changes', async () => {
  const { cli } = createProject('desk');
  const { code, err } = await cli('deploy', '-m', 'x'.repeat(501));
  expect([code, err]).toEqual([2, 'shoal: --message has 501 characters: shorten it to 500\n']);
  expect((await cli('services')).out).not.toContain('desk');
});
