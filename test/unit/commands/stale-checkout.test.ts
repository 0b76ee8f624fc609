/** A stale checkout undoes nobody's deploy unasked, and no routine deploy is taken for one. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

const DONE = { code: 0 };
const ASKED = { code: 1, err: expect.stringMatching(/would undo deploy \d.*--yes/) };

const fileOf = (image: string): string =>
  JSON.stringify({
    services: { web: { image, secrets: ['key'] } },
    secrets: { key: { environment: 'SECRET_KEY' } },
  });

const FIRST_SECOND = 1_699_999_980;

let stacks = 0;

/** Makes a repository with one commit. Each git command runs a minute after the one before. */
function createTeam() {
  const stack = `desk${++stacks}`;
  const root = join(host.dir, stack);
  const env = { PATH: process.env['PATH']!, GIT_CONFIG_NOSYSTEM: '1', GIT_CEILING_DIRECTORIES: root };
  let minutes = 0;
  let clones = 0;

  function checkout(name: string) {
    const cwd = join(root, name);
    mkdirSync(cwd, { recursive: true });
    function git(...args: string[]): void {
      const GIT_COMMITTER_DATE = `${FIRST_SECOND + 60 * ++minutes} +0000`;
      const identity = ['-c', 'user.name=dev', '-c', 'user.email=dev@example.test'];
      execFileSync('git', [...identity, ...args], {
        cwd,
        env: { ...env, GIT_COMMITTER_DATE },
        stdio: 'pipe',
      });
    }
    const write = (image: string): void => writeFileSync(join(cwd, 'compose.yaml'), fileOf(image));
    function commit(image: string): void {
      write(image);
      git('add', '.');
      git('commit', '-m', image);
    }
    const deploy = (SECRET_KEY = 'k1', ...flags: string[]) =>
      shoal(['deploy', '-d', ...flags, stack], { socket: host.socket, cwd, env: { ...env, SECRET_KEY } });
    return { git, write, commit, deploy };
  }

  function clone(user: string, ...flags: string[]) {
    const made = checkout(`clone${++clones}`);
    made.git('clone', ...flags, '-c', `user.name=${user}`, `file://${root}/origin`, '.');
    return made;
  }

  const origin = checkout('origin');
  origin.git('init', '-b', 'main');
  origin.commit('web:1');
  const ci = (...flags: string[]) => clone('ci', '--depth', '1', ...flags);
  function setYear(year: number): void {
    minutes = (Date.UTC(year) / 1_000 - FIRST_SECOND) / 60;
  }
  return { origin, checkout, clone, ci, setYear };
}

it.each(['has not fetched', 'has fetched', 'has no branch', 'has edits'])(
  'an older commit asks if the checkout %s',
  async (kind) => {
    const { origin, clone, ci } = createTeam();
    const colleague = clone('colleague');
    origin.commit('web:2');
    expect(await ci().deploy('k2')).toMatchObject(DONE);
    if (kind !== 'has not fetched') colleague.git('fetch');
    if (kind === 'has no branch') colleague.git('checkout', '--detach');
    if (kind === 'has edits') colleague.write('web:1b');
    expect(await colleague.deploy('k1')).toMatchObject(ASKED);
    expect(await colleague.deploy('k1', '--dry-run')).toMatchObject({
      code: 1,
      out: expect.stringContaining('needs consent'),
    });
    expect(await colleague.deploy('k1', '--yes')).toMatchObject(DONE);
    expect(await colleague.deploy('k3')).toMatchObject(DONE);
    expect(await ci().deploy('k2')).toMatchObject(DONE);
  },
);

it('the same commit asks only if it brings back a secret that somebody else has replaced', async () => {
  const { clone, ci } = createTeam();
  const colleague = clone('colleague');
  for (const key of ['k1', 'k2', 'k1', 'k2']) expect(await ci().deploy(key)).toMatchObject(DONE);
  expect(await colleague.deploy('k1')).toMatchObject(ASKED);
  for (const key of ['k2', 'k3']) expect(await colleague.deploy(key)).toMatchObject(DONE);
});

it('an older commit that changes nothing needs no consent, nor does one person who goes back', async () => {
  const { origin, clone, ci } = createTeam();
  const [colleague, earlier] = [clone('colleague'), ci()];
  origin.git('commit', '--allow-empty', '-m', 'nothing');
  await ci().deploy();
  expect(await colleague.deploy()).toMatchObject(DONE);
  origin.commit('web:2');
  await ci().deploy('k2');
  expect(await earlier.deploy('k1')).toMatchObject(DONE);
});

it.each([
  [
    'a revert',
    [
      ['merge', 'work'],
      ['revert', '--no-edit', 'HEAD'],
    ],
  ],
  [
    'a squash merge',
    [
      ['merge', '--squash', 'work'],
      ['commit', '-m', 'all'],
    ],
  ],
  [
    'a rebase',
    [
      ['rebase', '--force-rebase', 'main', 'work'],
      ['checkout', '-B', 'main'],
    ],
  ],
])("a shallow clone deploys %s of a colleague's work", async (_, commands) => {
  const { origin, clone, ci } = createTeam();
  await ci().deploy('k1');
  origin.git('checkout', '-b', 'work');
  origin.commit('web:2');
  const colleague = clone('colleague');
  colleague.git('checkout', '-B', 'main');
  expect(await colleague.deploy('k2')).toMatchObject(DONE);
  origin.git('checkout', 'main');
  for (const args of commands) origin.git(...args);
  expect(await ci().deploy('k1')).toMatchObject(DONE);
});

it.each([false, true])('branches take turns on one stack (detached: %s)', async (isDetached) => {
  const { origin, clone, ci } = createTeam();
  const main = ci();
  origin.git('checkout', '-b', 'work');
  origin.commit('web:2');
  const colleague = clone('colleague');
  for (const one of isDetached ? [main, colleague] : []) one.git('checkout', '--detach');
  if (isDetached) main.git('branch', '-D', 'main');
  for (const one of [main, colleague, main]) expect(await one.deploy()).toMatchObject(DONE);
});

it('a commit from a clock that runs ahead holds up no later one', async () => {
  const { origin, clone, ci, setYear } = createTeam();
  setYear(2090);
  origin.commit('web:2');
  expect(await clone('colleague').deploy()).toMatchObject(DONE);
  setYear(2080);
  origin.commit('web:3');
  expect(await ci().deploy()).toMatchObject(DONE);
});

it('two pipelines and a person take turns with the newest commit, which CI deploys again', async () => {
  const { origin, clone, ci } = createTeam();
  for (const [at, open] of [ci, () => clone('other-ci'), () => clone('colleague'), ci].entries()) {
    origin.commit(`web:${at + 2}`);
    const checkout = open();
    if (at % 2) checkout.git('checkout', '--detach');
    for (const one of [checkout, ci()]) expect(await one.deploy(`k${at % 2}`)).toMatchObject(DONE);
  }
});

it('a folder without git neither asks nor makes others ask', async () => {
  const { checkout, ci } = createTeam();
  const plain = checkout('plain');
  plain.write('web:0');
  for (const _ of [1, 2]) {
    expect(await ci().deploy('k2')).toMatchObject(DONE);
    expect(await plain.deploy('k1')).toMatchObject(DONE);
  }
});
