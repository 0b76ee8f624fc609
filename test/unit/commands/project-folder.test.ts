/** Commands in the folder of a project, on a virtual mesh: short names, profiles and variables. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readNames } from '../../../cli/compose/names.ts';
import { startFakeAgent } from '../../cli/fake-agent.ts';
import { type Surroundings, shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;

/** Writes the files into a new folder of that name. */
function folder(name: string, files: Record<string, string>): string {
  const cwd = join(mkdtempSync(join(host.dir, 'project-')), name);
  mkdirSync(cwd);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(cwd, file), text);
  return cwd;
}

/** A project whose services have no tasks. */
function project(stack: string, services: Record<string, object>): string {
  const entries = Object.entries(services).map(([name, more]) => [name, { image: 'x', scale: 0, ...more }]);
  return folder(stack, { 'compose.yaml': JSON.stringify({ services: Object.fromEntries(entries) }) });
}

const inFolder = (cwd: string, line: string, around: Surroundings = {}) =>
  shoal(line.split(' '), { socket: host.socket, cwd, ...around });

const typing = (text: string): Surroundings => ({
  isTerminal: true,
  stdin: Object.assign(new PassThrough().end(text), { isTTY: true }),
});

let [shop, staging] = ['', ''];

beforeAll(async () => {
  host = await startMesh();
  shop = project('shop', { db: {}, cache: {} });
  await inFolder(shop, 'deploy -d');
  await inFolder(project('blog', { db: {}, blog: {} }), 'deploy -d');
  staging = project('staging', { db: {}, cache: {} });
});
afterAll(endMesh);

describe('a short name that several stacks have', () => {
  it.each([
    'stop -d db',
    'start -d db',
    'scale -d db=0',
    'service update -d db --env A=1',
    'inspect db',
    'why db',
    'ps db.2',
    'restart db',
    'exec db true',
    'cp db:/etc/hosts db',
    'job run db',
    'events --service db',
  ])("means the folder's service in `%s`", async (line) => {
    const { out, err } = await inFolder(shop, line);
    expect(out + err).toContain('shop_db');
    expect(out + err).not.toMatch(/blog_db|refers to/);
  });

  it('is still refused outside a project, and where the project is not deployed', async () => {
    for (const cwd of ['/', staging])
      expect(await inFolder(cwd, 'stop -d db')).toMatchObject({
        code: 1,
        err: expect.stringContaining("'db' is in several stacks"),
      });
  });

  it('keeps its meaning if it names its stack, but not if it is the name of another stack', async () => {
    expect(await inFolder(shop, 'inspect db.blog')).toMatchObject({
      out: expect.stringContaining('blog_db'),
      err: '',
    });
    const wiki = project('wiki', { blog: {} });
    await inFolder(wiki, 'deploy -d');
    expect(await inFolder(wiki, 'stop -d blog')).toMatchObject({
      out: expect.stringContaining('wiki_blog'),
      err: '',
    });
  });
});

describe('a name of the file that leads to another stack', () => {
  const surprise = "cache refers to the service shop_cache, which is not part of this folder's stack staging";

  it('gets a note in a command that only reads', async () => {
    const noted = { code: 0, err: `note: ${surprise}\n` };
    expect(await inFolder(staging, 'inspect cache', typing(''))).toMatchObject(noted);
    expect(await inFolder(staging, 'scale -d shop_cache=0', typing(''))).toMatchObject({ code: 0, err: '' });
    expect(await inFolder(shop, 'scale -d cache=0', typing(''))).toMatchObject({ code: 0, err: '' });
  });

  it('is an error in a command that changes it, also in a subfolder and at a terminal', async () => {
    const refused = { code: 1, err: `shoal: ${surprise}: to change that, write shop_cache\n` };
    const lines = [
      'stop cache',
      'service rm cache',
      'exec cache true',
      'run cache true',
      'cp compose.yaml cache:/',
    ];
    for (const line of [...lines, 'rollback cache --yes'])
      for (const cwd of [staging, mkdtempSync(join(staging, 'sub-'))])
        for (const around of [{}, typing('y\n')])
          expect(await inFolder(cwd, line, around)).toMatchObject(refused);
  });
});

it('asks the agent nothing more unless a name is in the file of the folder', async () => {
  const agent = await startFakeAgent();
  const broken = folder('shop', { 'compose.yaml': 'services: [db' });
  await shoal(['why', '--json', 'db'], { socket: agent.socket });
  await shoal(['why', '--json', 'db'], { socket: agent.socket, cwd: broken });
  await shoal(['why', '--json', 'shop_db'], { socket: agent.socket, cwd: shop });
  await agent.close();
  expect(agent.asked.map(({ path }) => path)).toEqual(['/why/db', '/why/db', '/why/shop_db']);
});

describe('the names of a project', () => {
  const FILE = 'services: {db: {image: x}}';

  it('need no secret files, env files or variables, and cover includes, overrides and profiles', () => {
    const cwd = folder('Shop', {
      'compose.yaml': `include: [more.yaml, missing.yaml]
services:
  db: {image: "x:\${TAG:?}", env_file: missing.env, secrets: [pw], unknown: 1}
  seed: {extends: db, profiles: [tools]}
  old: {image: x}
secrets: {pw: {file: missing.txt}}`,
      'more.yaml': 'services: {mail: {image: x}}',
      'compose.override.yaml': 'services: {debug: {image: x}, old: !reset null}',
    });
    expect(readNames({ cwd, env: {} })).toEqual({ stack: 'shop', services: ['mail', 'db', 'seed', 'debug'] });
  });

  it('follow the variables of Compose', async () => {
    const cwd = folder('app', {
      'live.yml': FILE,
      '.env': 'COMPOSE_FILE=live.yml\nCOMPOSE_PROJECT_NAME=blog',
    });
    expect((await inFolder(cwd, 'inspect db')).out).toContain('blog_db');
  });

  it('are unknown if the stack is in doubt, and are never read from a pipe', () => {
    const required = folder('shop', { 'compose.yaml': `name: \${STACK:?}\n${FILE}` });
    expect(readNames({ cwd: required, env: {} })).toBeNull();
    const cwd = folder('shop', { 'compose.yaml': FILE });
    expect(readNames({ cwd, env: { COMPOSE_FILE: '-' } })).toBeNull();
    execFileSync('mkfifo', [join(cwd, '.env')]);
    expect(readNames({ cwd, env: {} })).toBeNull();
  });
});

it('a deploy tells a service of an inactive profile from one that has left the file', async () => {
  const services = { web: {}, mailer: { profiles: ['mail'] }, seed: { profiles: ['tools'] } };
  await inFolder(project('mail', { ...services, old: {} }), 'deploy -d --profile mail');
  const cwd = project('mail', services);
  expect((await inFolder(cwd, 'deploy -d')).err.split('\n')).toEqual([
    'note: mail_old is no longer in the file but still runs: run `shoal service rm mail_old` to remove it',
    '',
  ]);
  const { out, err } = await inFolder(cwd, 'deploy -d --prune');
  expect(out).toMatch(/mail_mailer +removed/);
  expect(err).toMatch(
    /^note: --prune removes mail_mailer, which is still in the file, because its profile mail is not active\n$/,
  );
});

it('a deploy that lacks a variable needs consent, unless the variable is empty on purpose', async () => {
  const cwd = project('ci', { web: { environment: ['KEY=$KEY', 'NEVER', 'SAME=1', 'TOKEN'] } });
  await inFolder(cwd, 'deploy -d', { env: { KEY: 'hush', TOKEN: 'hush' } });
  const loss = 'ci_web would lose its value for KEY, TOKEN, which are not set here';
  const plan = await inFolder(cwd, 'deploy --dry-run');
  expect(plan.out + plan.err).toContain(loss);
  const refused = await inFolder(cwd, 'deploy -d');
  expect([refused.code > 0, refused.err]).toEqual([true, expect.stringContaining(loss)]);
  expect(await inFolder(cwd, 'deploy -d', { env: { KEY: '', TOKEN: 'hush' } })).toMatchObject({ code: 0 });
  expect(await inFolder(cwd, 'deploy -d --yes')).toMatchObject({ code: 0 });
  expect((await inFolder(cwd, 'deploy -d')).err).not.toContain('would lose');
});
