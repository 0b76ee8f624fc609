/** `shoal compose up`, `build` and `pull`, and `shoal deploy --only`: what they send, build and print. */
import { execFileSync } from 'node:child_process';
import {
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ApiRoutes } from '../../protocol/base/contract/api.ts';
import { type FakeAgent, refuse, service, startFakeAgent, task, WRITTEN } from './fake-agent.ts';
import { shoal } from './run.ts';

/** Each build gives the image another id. */
const DOCKER = `#!/bin/sh
test "$3" = --help && exit
echo "$*" >> docker.log
case "$1" in
  image) test -f image.id || { echo "No such image" >&2; exit 1; }
    echo "[{\\"Id\\": \\"sha256:$(cat image.id)\\"}]";;
  build) grep -c ^build docker.log > image.id;;
esac
`;

const FILE = `services:
  web: {image: web, depends_on: [db], secrets: [key]}
  db: {image: db}
  mailer: {build: ., env_file: mail.env, secrets: [smtp], links: ['db:store']}
  seed: {image: seed, profiles: [tools]}
  debug: {image: debug, profiles: [tools]}
secrets:
  key: {file: key}
  smtp: {file: smtp}
`;

let agent: FakeAgent;
let cwd: string;

beforeEach(async () => {
  agent = await startFakeAgent({
    'GET /images/:image': () => ({ isHere: true }),
    'GET /services': () => [],
    'GET /tasks': () => [],
    'POST /deploy': () => [],
    'POST /deploy/plan': () => [],
  });
  cwd = join(mkdtempSync(join(tmpdir(), 'shoal-up-')), 'shop');
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'docker'), DOCKER, { mode: 0o755 });
  writeFileSync(join(cwd, 'compose.yaml'), FILE);
  writeFileSync(join(cwd, 'key'), 'x');
});
afterEach(async () => {
  await agent.close();
  rmSync(join(cwd, '..'), { recursive: true });
});

const run = (line: string, socket = agent.socket) =>
  shoal(line.split(' '), { socket, cwd, env: { PATH: `${cwd}:/usr/bin:/bin`, HOME: cwd } });
const sent = (route = '/deploy') =>
  agent.asked.findLast(({ path }) => path === route)?.body as ApiRoutes['POST /deploy']['body'];
const names = (route?: string): string[] => sent(route).services.map(({ Name }) => Name);
const isStored = (): boolean => sent().stackFile !== undefined || sent('/stacks/shop/config') !== undefined;
const docker = (): string =>
  existsSync(join(cwd, 'docker.log')) ? readFileSync(join(cwd, 'docker.log'), 'utf8') : '';

function addMailFiles(): void {
  for (const name of ['mail.env', 'smtp']) writeFileSync(join(cwd, name), 'A=1');
}

describe('a deploy of named services', () => {
  it.each(['compose up -d web', 'deploy --only web'])(
    '`%s` needs and sends only their files',
    async (line) => {
      expect(await run(line)).toMatchObject({ code: 0 });
      expect(names()).toEqual(['shop_web', 'shop_db']);
      expect(sent()).toMatchObject({
        named: ['shop_web'],
        alsoInFile: ['shop_mailer', 'shop_seed', 'shop_debug'],
        files: [{ name: 'shop_key' }],
      });
      expect([docker(), isStored()]).toEqual(['', false]);
    },
  );

  it('gives them the specifications of a whole deploy', async () => {
    addMailFiles();
    const { err } = await run('compose up -d web');
    expect(err).toMatch(/^project shop through alpha: web, and its dependency db\n/);
    const part = sent().services;
    await run('compose up -d');
    expect(sent().services.slice(0, 2)).toEqual(part);
    expect(Object.keys(sent())).toEqual(['stack', 'services', 'files', 'project']);
    expect(isStored()).toBe(true);
  });

  it('activates a profile only for them, and refuses an unknown name', async () => {
    await run('deploy --only seed --only db');
    expect(names()).toEqual(['shop_db', 'shop_seed']);
    const refused = await run('deploy --only wep');
    expect(refused).toMatchObject({ code: 1, err: expect.stringMatching(/no such service: wep.*web/) });
  });

  it.each(['compose up -d web', 'compose up -d --remove-orphans', 'compose up -d --force-recreate'])(
    '`%s` is refused by an older agent before anything is built',
    async (line) => {
      addMailFiles();
      agent.answers['GET /ping'] = () => ({ host: 'alpha', mesh: 'm', version: '0.8.0' });
      expect(await run(line)).toMatchObject({ code: 1, err: expect.stringContaining('needs 0.9 or later') });
      expect([docker(), sent()]).toEqual(['', undefined]);
    },
  );
});

it('`deploy web` is refused only if the stack of the folder exists, and none of that name', async () => {
  addMailFiles();
  expect((await run('deploy -d web')).code).toBe(0);
  agent.answers['GET /services'] = () => [service({ stack: 'shop' })];
  const { code, err } = await run('deploy -d -f compose.yaml web');
  expect([code, err]).toEqual([2, expect.stringContaining('`shoal compose -f compose.yaml up -d web`')]);
  expect((await run('deploy -d staging')).code).toBe(0);
  agent.answers['GET /services'] = () => [service({ stack: 'shop' }), service({ stack: 'web' })];
  expect((await run('deploy -d web')).code).toBe(0);
});

describe('compose up', () => {
  it('passes its flags on', async () => {
    await run('compose up --wait --no-deps --force-recreate --pull never --scale web=3 --scale db=2 web');
    expect(sent()).toMatchObject({
      renew: true,
      pull: 'never',
      services: [{ Mode: { Replicated: { Replicas: 3 } } }],
    });
    expect((await run('compose up -d --scale wep=3 web')).code).toBe(2);
  });

  it('with --no-deps sends the whole `depends_on`, although a dependency is missing', async () => {
    agent.answers['GET /services'] = () => [];
    await run('compose up -d --no-deps web');
    expect(sent().services[0]?.Labels?.['shoal.depends-on']).toBe('shop_db:service_started');
    expect(sent()).toMatchObject({ named: ['shop_web'], alsoInFile: expect.arrayContaining(['shop_db']) });
  });

  it('waits until the containers of a removed service have ended', async () => {
    const answers = [['beta'], ['beta'], []];
    agent.answers['POST /deploy'] = () => [{ service: 'shop_old', id: 's9', result: 'removed', changed: [] }];
    agent.answers['GET /stopping/:id'] = () => answers.shift();
    expect(await run('compose up -d --remove-orphans web')).toMatchObject({ code: 0 });
    expect(answers).toEqual([]);
  });

  it('asks to run named jobs again, unlike `deploy --only`', async () => {
    await run('compose up -d --prune --wait-timeout 0 seed');
    expect(sent()).toMatchObject({ rerun: true, prune: true });
    await run('deploy --only seed');
    expect(sent().rerun).toBeUndefined();
  });

  it('spares inactive profiles with --remove-orphans, and advises that flag', async () => {
    addMailFiles();
    await run('compose up -d --remove-orphans --scale web=2');
    expect(sent()).toMatchObject({ prune: true, alsoInFile: ['shop_seed', 'shop_debug'] });
    expect(isStored()).toBe(false);
    agent.notInFile = ['shop_old'];
    expect((await run('compose up -d')).err).toContain('repeat the command with --remove-orphans');
  });

  it('without -d follows the logs until all tasks have exited', async () => {
    let exitCode: number | null = null;
    agent.answers['GET /tasks'] = () => [task({ service: 'shop_web', exitCode })];
    agent.answers['GET /services/:service/logs'] = (_, response) => {
      const line = { task: 'shop_web.1', host: 'alpha', stream: 'stderr', at: null, line: 'hello' };
      response.write(`${JSON.stringify(line)}\n`);
      exitCode = 0;
      return WRITTEN;
    };
    const { code, err } = await run('compose up --no-log-prefix web');
    expect([code, err]).toEqual([0, expect.stringMatching(/\nhello\n$/)]);
    expect(agent.asked.find(({ path }) => path === '/services/shop_web/logs')?.query).toMatchObject({
      follow: 'true',
    });
  });
});

it('`up -V` asks for new containers with empty volumes', async () => {
  await run('compose up -dV --menu=false db');
  expect(sent()).toMatchObject({ renew: true, renewAnonymous: true });
});

it('`compose build` needs no secrets and no agent, and the next `up` runs its image', async () => {
  expect((await run('compose build', join(cwd, 'no-agent.sock'))).code).toBe(0);
  await run('compose build --no-cache --pull mailer');
  expect(docker()).toMatch(/^build .* --no-cache --pull /m);
  addMailFiles();
  await run('compose up -d --no-deps mailer');
  expect(sent().services[0]?.TaskTemplate.ContainerSpec.Image).toBe('shop-mailer:2');
});

it('`compose pull` checks the tags that are not built, and fails for one that no registry has', async () => {
  agent.answers['POST /deploy/tags'] = () => [
    { image: 'web', digest: 'sha256:1', why: null },
    { image: 'db', digest: null, why: 'not found' },
  ];
  const { code, out, err } = await run('compose pull');
  expect([code, names('/deploy/tags'), sent()]).toEqual([1, ['shop_web', 'shop_db'], undefined]);
  expect(out).toMatch(/web +sha256:1/);
  expect(err).toContain('db cannot be pulled: not found');
  expect(await run('compose pull -q --ignore-pull-failures')).toMatchObject({ code: 0, out: '' });
});

it('`compose run` checks local files without the ports and domains, which could be refused', async () => {
  const labels = { 'shoal.host': 'shop.test' };
  const web = { image: 'web', ports: ['80:80'], volumes: ['./key:/key'], labels, deploy: { labels } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { web } }));
  await run('compose run --interactive=false web');
  expect(names('/deploy/local-files')).toEqual(['shop_web']);
  expect(JSON.stringify(sent('/deploy/local-files').services)).not.toMatch(/Ports|shop\.test/);
});

it.each([
  [1, 1, 'db has a failed task'],
  [0, 0, 'note: db has no running task'],
])('`compose restart` beside a task that has exited with %i ends with %i', async (exitCode, code, text) => {
  agent.answers['GET /services'] = () => [service({ id: 'db', name: 'shop_db', stack: 'shop' })];
  agent.answers['GET /tasks'] = () => [
    task({ serviceId: 'db', state: exitCode ? 'failed' : 'finished', exitCode }),
  ];
  expect(await run('compose restart')).toMatchObject({ code, err: expect.stringContaining(text) });
});

it('`compose restart` starts a stopped dependency first', async () => {
  agent.answers['GET /services'] = () => [
    service({
      id: 'web',
      dependsOn: [{ service: 'shop_db', condition: 'service_started', restart: false, required: true }],
    }),
    service({ id: 'db', name: 'shop_db', stopped: 'stopped' }),
  ];
  agent.answers['GET /tasks'] = () => [task({ serviceId: 'web' })];
  agent.answers['POST /start'] = () => [];
  agent.answers['POST /tasks/:task/restart'] = () => refuse('NOT_RUNNING', 'reached the restart');
  expect((await run('compose restart')).err).toContain('reached the restart');
  expect(sent('/start')).toEqual({ names: ['shop_db'] });
});

it('`shoal restart` does not read a .env that is a pipe', async () => {
  execFileSync('mkfifo', [join(cwd, '.env')]);
  agent.answers['GET /tasks'] = () => [task()];
  agent.answers['POST /tasks/:task/restart'] = () => ({ restarting: 'shop_web.1' });
  expect(await run('restart --detach shop_web.1')).toMatchObject({ code: 0 });
});

it('`compose run` passes input from a file, and none from /dev/null', async () => {
  for (const path of [join(cwd, 'key'), '/dev/null']) {
    const stdin = createReadStream(path, { fd: openSync(path, 'r') });
    await shoal(['compose', 'run', 'db'], { socket: agent.socket, cwd, stdin });
    stdin.destroy();
    expect(sent('/run')).toMatchObject({ attach: { input: path !== '/dev/null' } });
  }
});

it('the agent gets the labels that the client adds', async () => {
  agent.answers['POST /deploy/local-files'] = () => ({ notes: [] });
  const web = { image: 'web', expose: [80, 81], volumes: ['/srv/a:/a:ro'] };
  const db = { image: 'db', volumes: ['/srv/a:/a', './key:/key'] };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { web, db } }));
  expect(await run('deploy')).toMatchObject({ code: 0 });
  for (const route of ['/deploy/local-files', '/deploy'])
    expect(
      JSON.stringify(sent(route).services)
        .match(/shoal\.(listens|reads-folders)/g)
        ?.sort(),
    ).toEqual(['shoal.listens', 'shoal.reads-folders']);
});

it("`compose ls --format json` prints Compose's keys", async () => {
  agent.answers['GET /services'] = () => [
    service({ name: 'shop_web', stack: 'shop', running: 2 }),
    service({ name: 'blog_web', stack: 'blog', running: 0, stopped: 'stopped' }),
  ];
  expect(JSON.parse((await run('compose ls -a --format json')).out)).toEqual([
    { Name: 'blog', Status: 'exited(1)', ConfigFiles: '' },
    { Name: 'shop', Status: 'running(2)', ConfigFiles: '' },
  ]);
});
