/** `shoal compose`: how it chooses the project, and that its names stay in that stack. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { type FakeAgent, service, startFakeAgent, task } from './fake-agent.ts';
import { shoal } from './run.ts';

const root = mkdtempSync(join(tmpdir(), 'shoal-project-'));
const cwd = join(root, 'shop');
const FILES = {
  'shop/compose.yaml': {
    services: {
      web: { image: 'web', secrets: ['key'] },
      db: { image: 'db' },
      mailer: { image: 'mailer', profiles: ['mail'] },
    },
    secrets: { key: { file: 'missing' } },
  },
  'shop/include.yaml': { include: ['absent.yaml'], services: { web: { image: 'web' } } },
  'shop/one.yaml': { services: { web: { image: 'web' } } },
  'shop/typo.yaml': { servces: { mailer: { image: 'mailer' } } },
  'shop/empty.yaml': {},
  'shop/deep/blog.yaml': { name: 'blog', services: { db: { image: 'db:$TAG' }, app: { build: '.' } } },
};
const DEPLOYED = ['shop_web', 'shop_mailer', 'shop_orphan', 'blog_db'];
let agent: FakeAgent;

beforeAll(async () => {
  mkdirSync(join(cwd, 'deep'), { recursive: true });
  for (const [path, file] of Object.entries(FILES)) writeFileSync(join(root, path), JSON.stringify(file));
  writeFileSync(join(cwd, '.env'), 'TAG=outer');
  writeFileSync(join(cwd, 'deep/.env'), 'TAG=inner');
  writeFileSync(join(cwd, 'live.env'), 'TAG=live');
  writeFileSync(join(cwd, 'broken.yaml'), 'services: [');
  agent = await startFakeAgent({
    'GET /ping': () => ({ host: 'h1', version: '0.9.0' }),
    'GET /services': () => DEPLOYED.map((name) => service({ id: name, name, stack: name.split('_')[0] })),
    'GET /tasks': () =>
      DEPLOYED.map((name) => task({ name: `${name}.1`, serviceId: name, containerId: name })),
    'POST /stop': () => [],
  });
});

afterAll(async () => {
  await agent.close();
  rmSync(root, { recursive: true });
});

const compose = (line: string, env: Record<string, string> = {}, folder = 'shop') =>
  shoal(['compose', ...line.split(' ')], { socket: agent.socket, cwd: join(root, folder), env });

it.each([
  ['ps --services', {}, 'shop', 'shop'],
  ['ps --services', {}, 'shop/deep', 'shop'],
  ['--project-directory shop ps --services', {}, '.', 'shop'],
  ['--ansi never --progress=plain -f deep/blog.yaml ps --services', {}, 'shop', 'blog'],
  ['ps --services', { COMPOSE_FILE: 'deep/blog.yaml' }, 'shop', 'blog'],
  ['ps --services', { COMPOSE_PROJECT_NAME: 'blog' }, '.', 'blog'],
  ['-p blog ps --services', { COMPOSE_PROJECT_NAME: 'shop' }, '.', 'blog'],
])('%s with %j in %s means the stack %s', async (line, env, folder, stack) => {
  expect(await compose(line, env, folder)).toEqual({
    code: 0,
    out: stack === 'shop' ? 'web\nmailer\norphan\n' : 'db\n',
    err: `project ${stack} through h1\n`,
  });
});

it.each([
  ['stop', ['shop_web']],
  ['--profile mail stop', ['shop_web', 'shop_mailer']],
  ['stop mailer', ['shop_mailer']],
  ['-p shop stop', ['shop_web', 'shop_mailer', 'shop_orphan']],
  ['stop db', undefined],
])('%s stops %j', async (line, names) => {
  const before = agent.asked.length;
  expect(await compose(line)).toMatchObject({ code: 0 });
  const request = agent.asked.slice(before).find(({ path }) => path.endsWith('/stop'));
  expect(request?.body).toEqual(names && { names });
});

it.each([
  ['stop blog_db', 'no such service in the project shop: blog_db'],
  ['-p shop logs db', 'no such service in the project shop: db'],
  ['exec db sh', 'has not deployed db: run `shoal compose up -d db`'],
  ['cp db:/a .', 'has not deployed db'],
  ['--profile mail start db', 'run `shoal compose --profile mail up -d db`'],
  ['-f broken.yaml stop', 'broken.yaml:1'],
  ['--project-directory .. ps', 'there is no compose file'],
  ['config -q', 'missing'],
  ['-f include.yaml stop', 'absent.yaml'],
  ['-f empty.yaml down --remove-orphans', 'expected at least one service'],
  ['-f one.yaml -f typo.yaml down --remove-orphans', 'did you mean services'],
])('%s fails', async (line, text) => {
  expect(await compose(line)).toMatchObject({ code: 1, out: '', err: expect.stringContaining(text) });
});

it.each([
  ['--dry-run stop', 'compose --dry-run'],
  ['stop -t1', 'compose stop -t'],
  ['ls --filter=name=shop', 'compose ls --filter'],
  ['exec -Td web sh', 'compose exec -d'],
  ['pause', 'compose pause'],
])('%s is refused before the agent is asked', async (line, subject) => {
  const before = agent.asked.length;
  const { code, err } = await compose(line);
  expect([code, agent.asked.length]).toEqual([2, before]);
  expect(err).toContain(`shoal: ${subject} is not supported: `);
});

it.each(['--json compose ps -q web', 'compose --json ps -q web', 'compose ps -q web --json'])(
  '%s takes the global options',
  async (line) => {
    const words = line.replace('--json', `--json --socket ${agent.socket}`).split(' ');
    expect((await shoal(words, { cwd })).out).toBe('{"data":["shop_web"]}\n');
  },
);

it.each([
  ['config --services', 'web\ndb\n'],
  ['--profile mail config --services', 'web\ndb\nmailer\n'],
  ['config --profiles', 'mail\n'],
  ['-f deep/blog.yaml config --images', 'db:inner\n'],
  ['-f deep/blog.yaml --project-directory . config', 'db:outer'],
  ['-f deep/blog.yaml --env-file live.env config', 'db:live'],
  ['-f one.yaml config --format yaml', 'image: web'],
  ['-f one.yaml config --format json', '"name": "shop_default"'],
  ['-f one.yaml config --format json --json', '"data":{"text":"{'],
])('%s prints %j', async (line, text) => {
  expect(await compose(line)).toMatchObject({ code: 0, out: expect.stringContaining(text) });
});

it('COMPOSE_DISABLE_ENV_FILE leaves .env unread', async () => {
  const { err } = await compose('-f deep/blog.yaml config -q', { COMPOSE_DISABLE_ENV_FILE: 'true' });
  expect(err).toMatch(/TAG is not set|'db:'/);
});

it('reads a pipe only once', async () => {
  const pipe = join(root, 'pipe');
  execFileSync('mkfifo', [pipe]);
  // A second read gets another file instead of blocking. That comes through a new pipe, since a slow first
  // read would otherwise get both files.
  const script = `for image in first second; do
    { echo "services: {a: {image: $image}}"; mkfifo "$0.next"; mv "$0.next" "$0"; } > "$0"
  done`;
  const writer = spawn('sh', ['-c', script, pipe]);
  const { out } = await compose(`-f ${pipe} config --images`);
  writer.kill();
  expect(out).toBe('first:latest\n');
});

it.each([
  ['compose st', 'start stop'],
  ['compose logs -f ', 'db mailer web'],
  ['compose -f deep/blog.yaml exec -u root ', 'app db'],
  ['compose exec web ', ''],
  ['compose -p ', 'blog shop'],
  ['compose -p shop ps --se', '--services'],
])('completes "%s" with %s', async (line, words) => {
  // The command waits only briefly for names, which a busy machine can exceed.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const { out } = await shoal(['__complete', '--', ...line.split(' ')], { socket: agent.socket, cwd });
  expect(out.trim().replaceAll('\n', ' ')).toBe(words);
});
