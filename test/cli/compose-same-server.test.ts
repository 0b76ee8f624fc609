/** The habits of a project that moves from Docker Compose to shoal on its own server, with a fake agent. */
import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { loadCompose } from '../../cli/compose/load.ts';
import { type FakeAgent, refuse, service, startFakeAgent, WRITTEN } from './fake-agent.ts';
import { shoal } from './run.ts';

const REACHED = 'the agent was asked';
const RESTORE = 'compose exec web sh -c mariadb</backups/latest.sql';
let agent: FakeAgent;
let cwd: string;

const run = (line: string, io = {}) => shoal(line.split(' '), { socket: agent.socket, cwd, ...io });

function mount(source: string, target = '/backups'): void {
  const web = { image: 'web', volumes: [`${source}:${target}:ro`] };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name: 'shop', services: { web } }));
}

beforeEach(async () => {
  cwd = mkdtempSync(join(tmpdir(), 'shoal-same-'));
  mkdirSync(join(cwd, 'backups'));
  mount('./backups');
  const [spec] = loadCompose({ cwd, env: {} }).services;
  const reached = () => refuse('NOT_RUNNING', REACHED);
  agent = await startFakeAgent({
    'GET /services': () => [service()],
    'GET /services/:service': () => ({ spec }),
    'POST /deploy/plan': () => [],
    'POST /exec': reached,
    'POST /deploy/replace-compose': reached,
  });
});
afterEach(async () => {
  await agent.close();
  rmSync(cwd, { recursive: true });
});

it.each(['up -d', 'stop', 'restart', 'down'])('`%s` fails while Compose runs the project', async (line) => {
  agent.answers['GET /stacks/:stack/compose-hosts'] = () => ['alpha'];
  expect(await run(`compose ${line}`)).toMatchObject({
    code: 1,
    err: expect.stringContaining('still running shop on alpha'),
  });
});

it.each([
  ['deploy --replace-compose', false, 'liveFolders'],
  ['compose up -d', false, 'liveFolders'],
  ['compose up -d', true, 'copiedPaths'],
  ['deploy', false, 'copiedPaths'],
])('`%s` sends a path that needs a copy (%s) in %s, and lists only a copy', async (line, needsCopy, key) => {
  const folder = { key: 'config shop_backups' };
  agent.answers['GET /ping'] = () => ({ host: 'alpha', version: '0.9.0' });
  agent.answers['POST /deploy/live-folders'] = () => [{ folder, isLive: true, needsCopy }];
  agent.answers['POST /deploy'] = agent.answers['POST /deploy/replace-compose'];
  expect((await run(line)).err.includes('./backups')).toBe(key === 'copiedPaths');
  expect(Object(agent.asked.at(-1)?.body)[key]).toEqual([folder]);
});

it('a replacement sends its git name, commit and message for the history', async () => {
  const env = { PATH: process.env['PATH']!, GIT_CONFIG_NOSYSTEM: '1' };
  const git = (line: string) => execSync(`git ${line}`, { cwd, env, stdio: 'pipe' }).toString().trim();
  for (const line of ['init', 'config user.name Ops', 'config user.email ops@example.test']) git(line);
  git('commit --allow-empty -m first');
  const commit = git('rev-parse --short HEAD');
  await run('deploy --replace-compose -m moved', { env });
  // On a busy machine, git may not have checked the files in time.
  const sent = {
    author: 'Ops',
    commit: expect.stringMatching(`^${commit}(\\+unchecked)?$`),
    message: 'moved',
  };
  expect(agent.asked.at(-1)?.query).toMatchObject(sent);
});

it('the dry run of a replacement ends with 1 if consent is missing', async () => {
  const findings = [{ kind: 'ipv6-clients', level: 'ask', text: 'a port would lose its IPv6 clients' }];
  const services = [{ service: 'shop_web', result: 'created', differences: [], tasks: [], findings }];
  const data = { host: 'alpha', stopped: [], unnamed: [], services };
  agent.answers['POST /deploy/replace-compose'] = (_, response) => {
    response.end(`${JSON.stringify({ result: { data, freshness: agent.freshness } })}\n`);
    return WRITTEN;
  };
  const line = 'deploy --replace-compose --dry-run';
  expect(await run(line)).toMatchObject({ code: 1, err: expect.stringContaining('needs consent') });
  expect(await run(`${line} --yes`)).toMatchObject({ code: 0 });
});

it.each([1, 2_000_000])(
  'exec accepts a new file of %i bytes in a folder that the tasks mount directly',
  async (bytes) => {
    writeFileSync(join(cwd, 'backups/notes.txt'), Buffer.alloc(bytes));
    agent.answers['POST /deploy/plan'] = () => [
      { service: 'shop_web', changeList: [{ kind: 'config', names: ['shop_backups'] }] },
    ];
    agent.answers['POST /deploy/live-folders'] = () => [
      { folder: { key: 'config shop_backups' }, isSeenByAll: true },
    ];
    expect((await run(RESTORE)).err).toContain(REACHED);
  },
);

it('exec refuses only a command that names an outdated copy', async () => {
  expect((await run(RESTORE)).err).toContain(REACHED);
  agent.answers['POST /deploy/plan'] = () => [
    { service: 'shop_web', changeList: [{ kind: 'config', names: ['shop_backups'] }] },
  ];
  expect((await run(RESTORE)).err).toContain('was not run');
  expect((await run('compose exec web ls /backups2')).err).toContain(REACHED);
});

it('exec also refuses if the folder has grown too large to be copied', async () => {
  writeFileSync(join(cwd, 'backups/latest.sql'), Buffer.alloc(2_000_000));
  expect((await run(RESTORE)).err).toContain('was not run');
});

it.each([
  ['./backups', 'latest.sql.gz', '/backups', false],
  ['./backups/latest.sql', 'latest.sql', '/latest.sql', false],
  ['./backups', 'run.sh', '/backups', true],
  ['./backups', 'first.sql', '/docker-entrypoint-initdb.d', true],
])('%s with %s at %s is copied: %s', (source, file, target, isCopied) => {
  writeFileSync(join(cwd, 'backups', file), 'small');
  mount(source, target);
  const { files, binds } = loadCompose({ cwd, env: {} });
  expect([files.length > 0, binds.length > 0]).toEqual([isCopied, !isCopied]);
});

it('a dump that git tracks is copied, so CI can deploy it', () => {
  writeFileSync(join(cwd, 'backups/seed.sql'), 'small');
  execSync('git init -q && git add .', { cwd });
  expect(loadCompose({ cwd, env: {} }).files).toHaveLength(1);
});

it('a reload by `kill` gets advice that keeps the service running', async () => {
  expect((await run('compose kill -s HUP web')).err).toContain('exec SERVICE kill -HUP 1');
});
