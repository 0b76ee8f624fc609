/** `shoal console` before scripted agents, which obey no header and fail at chosen moments. */
import type { ServerResponse } from 'node:http';
import { afterEach, expect, test } from 'vitest';
import { UNKNOWN_OUTCOME_TEXT } from '../../cli/console/messages.ts';
import { API_ROUTES } from '../../protocol/base/contract/routes.ts';
import { MESH_STATE_LISTS } from '../../protocol/base/formats/state.ts';
import { freshness, refuse, SILENCE, startFakeAgent, WRITTEN } from '../cli/fake-agent.ts';
import { startConsole } from './harness.ts';
import { readyTab } from './tab.ts';

const undo: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of undo.splice(0).reverse()) await step();
});

async function startAgent(host: string, mesh = 'm') {
  const streams = new Set<ServerResponse>();
  const line = (more = {}): string => `${JSON.stringify({ ...more, freshness: freshness({ host }) })}\n`;
  const agent = await startFakeAgent({
    'GET /ping': () => ({ host, mesh, version: '0.9.0' }),
    'GET /state': (_, response) => {
      streams.add(response.on('close', () => streams.delete(response)));
      response.write(line({ snapshot: Object.fromEntries(MESH_STATE_LISTS.map((list) => [list, []])) }));
      return WRITTEN;
    },
    'GET /tasks': () => [],
  });
  const beat = setInterval(() => streams.forEach((one) => void one.write(line())), 200);
  undo.push(agent.close, () => clearInterval(beat));
  const changes = () => agent.asked.filter(({ method }) => method !== 'GET').map(({ path }) => path);
  return { ...agent, streams, changes, fallSilent: () => clearInterval(beat) };
}

async function serve(agents: { socket: string }[], ...flags: string[]) {
  const served = await startConsole([...agents.flatMap(({ socket }) => ['--socket', socket]), ...flags]);
  undo.push(served.close);
  return served;
}

const params = { service: 'web', host: 'h', task: 'web.1', volume: 'v', operation: '1' };
const SCALE = {
  type: 'call',
  route: 'POST /services/:service/scale',
  input: { params, body: { replicas: 2 } },
};
const inDoubt = { type: 'error', error: { message: expect.stringContaining(UNKNOWN_OUTCOME_TEXT) } };

test('--read-only refuses each change, shell and plug before an agent hears of it', async () => {
  const agent = await startAgent('a');
  const tab = await readyTab((await serve([agent], '--read-only')).url);
  const changes = Object.entries(API_ROUTES)
    .filter(([, row]) => 'inConsole' in row && row.needs === 'admin')
    .map(([route, { kind }]) => ({ type: kind === 'json' ? 'call' : 'stream', route, input: { params } }));
  expect(changes.length).toBeGreaterThan(6);
  const shell = { type: 'shell', request: { target: 'web.1', command: ['sh'] } };
  for (const request of [...changes, shell, { type: 'power', host: 'a', isOn: false }])
    expect(await tab.ask(request)).toMatchObject({ error: { code: 'NOT_ALLOWED' } });
  expect(agent.changes()).toEqual([]);
  expect(await tab.ask({ type: 'call', route: 'GET /tasks', input: {} })).toMatchObject({
    value: { data: [] },
  });
  expect(tab.link()?.isReadOnly).toBe(true);
});

test.each(['dies', 'falls silent'])(
  'a change whose host %s is in doubt, and is not repeated',
  async (how) => {
    const [first, second] = [await startAgent('a'), await startAgent('b')];
    first.answers['POST /services/:service/scale'] = () => {
      if (how === 'dies') void first.close();
      else first.fallSilent();
      return SILENCE;
    };
    const tab = await readyTab((await serve([first, second])).url);
    expect(await tab.ask(SCALE)).toMatchObject(inDoubt);
    await expect.poll(tab.link).toMatchObject({ status: 'up', host: 'b' });
    expect(tab.heard).toContainEqual({ type: 'link', link: expect.objectContaining({ status: 'down' }) });
    expect([first.changes(), second.changes()]).toEqual([['/services/web/scale'], []]);
  },
);

test('an operation that ends without a result is not done; a refusal leaves no doubt', async () => {
  const agent = await startAgent('a');
  agent.answers['POST /hosts/:host/drain'] = (_, response) => response.end('{"step":"drain"}\n') && WRITTEN;
  agent.answers['POST /services/:service/scale'] = () => refuse('STALE_VERSION', 'web has changed');
  const tab = await readyTab((await serve([agent])).url);
  const drain = { type: 'stream', route: 'POST /hosts/:host/drain', input: { params, body: {} } };
  expect(await tab.ask(drain)).toMatchObject(inDoubt);
  expect(await tab.ask(SCALE)).toMatchObject({
    error: { code: 'STALE_VERSION', message: 'web has changed' },
  });
});

test('tabs share one stream, and without a tab there is none', async () => {
  const agent = await startAgent('a');
  const { url, told } = await serve([agent]);
  await expect.poll(told).toContain('no other host to switch to');
  await expect.poll(() => agent.streams.size).toBe(0);
  const tabs = [await readyTab(url), await readyTab(url)];
  expect(agent.streams.size).toBe(1);
  expect(tabs[1]?.heard[0]).toMatchObject({ line: { snapshot: { hosts: [] } } });
  for (const tab of tabs) tab.close();
  await expect.poll(() => agent.streams.size).toBe(0);
});

test('an old agent, another mesh and a port in use each get their line', async () => {
  const [old, good, foreign] = [
    await startAgent('old'),
    await startAgent('b'),
    await startAgent('c', 'other'),
  ];
  old.answers['GET /ping'] = () => ({ host: 'old', mesh: 'm', version: '0.3.0' });
  await expect(serve([old])).rejects.toThrow(/^shoal: the agent of old runs .*`shoal host upgrade old`/);
  const { url, told } = await serve([old, good, foreign]);
  await expect.poll(told).toMatch(/uses b.*host upgrade old.*member of another mesh.*no other host/s);
  await expect(serve([good], '--port', new URL(url).port)).rejects.toThrow(
    'is in use: choose another with --port',
  );
  const tab = await readyTab(url);
  await good.close();
  await expect.poll(() => JSON.stringify(tab.heard)).toContain('another mesh');
  expect(foreign.streams.size).toBe(0);
});

test("a service's values reach a tab only when it asks, whatever their names and looks", async () => {
  const agent = await startAgent('a');
  const ContainerSpec = { Image: 'keycloak:1', Args: ['mark-1'], Env: ['DSN=mark-2', 'PASS_MARKS=mark-3'] };
  const spec = { Name: 'web', Labels: { note: 'mark-4' }, TaskTemplate: { ContainerSpec } };
  agent.answers['GET /services/:service'] = () => ({ spec });
  const tab = await readyTab((await serve([agent])).url);
  const ask = (input: object) => tab.ask({ type: 'call', route: 'GET /services/:service', input });
  await ask({ params });
  expect(JSON.stringify(tab.heard)).not.toContain('mark-');
  expect(JSON.stringify(tab.heard)).toMatch(/keycloak:1.*DSN=/);
  expect(await ask({ params, showsValues: true })).toMatchObject({ value: { data: { spec } } });
});
