/**
 * How much `shoal deploy` prints: little if all goes well, its progress after a failure, and everything with
 * --verbose or --json.
 */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { DeployResult, TaskState } from '../../protocol/base/contract/api.ts';
import { type FakeAgent, refuse, service, startFakeAgent, task } from './fake-agent.ts';
import { shoal } from './run.ts';

const NAMES = ['proxy', 'web', 'api', 'worker', 'db', 'cache', 'search', 'mail'];

const FILE = `services:
  proxy: {image: nginx, container_name: front, volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro']}
  web: {image: shop, environment: {API_KEY: $KEY}}
  api: {image: shop, command: [serve, $KEY]}
  worker: {image: shop}
  db: {image: postgres, volumes: ['/srv/db:/var/lib/postgresql/data']}
  cache: {image: redis}
  search: {image: search}
  mail: {image: mail}
`;

const WARNING = 'shop_cache: each update deletes what tasks have written in /data';
const INFO = 'shop_mail: next run at 02:30';
const FILE_INFO = ['is copied to the hosts with the service', 'stay on the first host'];
const PROGRESS = 'shop_search.1 on alpha: pulling';
const GOOD: TaskState[] = ['pulling', 'pulling', 'starting', 'running'];

let agent: FakeAgent;
let cwd: string;
beforeEach(async () => {
  agent = await startFakeAgent();
  agent.kept = { others: 1, of: 1 };
  cwd = mkdtempSync(join(tmpdir(), 'shoal-output-'));
  writeFileSync(join(cwd, 'compose.yaml'), FILE);
  writeFileSync(join(cwd, 'nginx.conf'), 'events {}');
  chmodSync(join(cwd, 'nginx.conf'), 0o644);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await agent.close();
  rmSync(cwd, { recursive: true });
});

/** All tasks go through `states`, one for each poll, and each poll moves the command's clock by 10 s. */
function answer(states: TaskState[], marks: Partial<DeployResult> = { infoNotes: [INFO] }): void {
  let polls = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => polls * 10_000);
  const state = (): TaskState => states[Math.min(polls, states.length - 1)]!;
  const results = NAMES.map(
    (name): DeployResult => ({ service: `shop_${name}`, id: name, result: 'created', changed: [] }),
  );
  agent.answers = {
    'POST /deploy': () => results.with(0, { ...results[0]!, notes: [WARNING, INFO], ...marks }),
    'POST /stacks/:stack/config': () => ({ notes: [] }),
    'GET /services': () =>
      NAMES.map((id) =>
        service({ id, name: `shop_${id}`, desired: 1, running: Number(state() === 'running') }),
      ),
    'GET /tasks': () => {
      const tasks = NAMES.map((id) =>
        task({ name: `shop_${id}.1`, service: `shop_${id}`, serviceId: id, state: state() }),
      );
      polls++;
      return tasks;
    },
  };
}

async function deploy(...flags: string[]) {
  const ran = await shoal(['deploy', 'shop', ...flags], { socket: agent.socket, cwd });
  return { ...ran, lines: `${ran.err}${ran.out}`.trimEnd().split('\n') };
}

const DETAILS = [...FILE_INFO, INFO, PROGRESS];
const detailsIn = (text: string): string[] => DETAILS.filter((detail) => text.includes(detail));

it('a good first deploy of eight services prints at most 20 lines, with each warning once', async () => {
  answer(GOOD);
  const { code, err, lines } = await deploy();
  expect([code, lines.at(-1)]).toEqual([0, 'all 8 tasks are running']);
  expect(lines.length).toBeLessThanOrEqual(20);
  expect(detailsIn(err)).toEqual([]);
  expect(lines.filter((line) => line.startsWith('note: '))).toEqual([
    expect.stringMatching(/API_KEY: the variable KEY is not set.*also services\.api\.command/),
    expect.stringContaining('scripts need `shoal exec`'),
    `note: ${WARNING}`,
  ]);
});

it('--verbose prints every note and step', async () => {
  answer(GOOD);
  const { code, err, lines } = await deploy('--verbose');
  expect([code, detailsIn(err)]).toEqual([0, DETAILS]);
  expect(err.match(/KEY is not set/g)).toHaveLength(2);
  expect(lines.length).toBeGreaterThan(40);
});

it('--json keeps every note and step', async () => {
  answer(GOOD);
  const { out, err } = await deploy('--json');
  expect(JSON.parse(out).data[0].notes).toEqual([WARNING, INFO]);
  expect(detailsIn(err)).toEqual([...FILE_INFO, PROGRESS]);
});

it('prints all notes of an agent that marks none as information', async () => {
  answer(GOOD, {});
  expect((await deploy()).err).toContain(`note: ${WARNING}\nnote: ${INFO}\n`);
});

it('a deploy that times out replays no progress', async () => {
  answer(['pulling']);
  const { code, err } = await deploy('--timeout', '25s');
  const [before = '', verdict] = err.split('shoal: not all tasks are running');
  expect([code, detailsIn(before), verdict]).toEqual([1, [], expect.any(String)]);
});

it('a task that fails is printed without the progress before it, even if it recovers', async () => {
  answer(['pulling', 'pulling', 'unhealthy', 'running']);
  const { err } = await deploy();
  const [before = '', after] = err.split('shop_proxy.1 on alpha: unhealthy');
  expect([detailsIn(before), after]).toEqual([[], expect.any(String)]);
});

it('a refused deploy prints only the notes that need action', async () => {
  agent.answers = { 'POST /deploy': () => refuse('BAD_SPEC', 'the port is taken') };
  const { code, err } = await deploy();
  expect([code, detailsIn(err)]).toEqual([1, []]);
  expect(err).toContain('container_name');
  expect(err).toMatch(/the port is taken\n$/);
});
