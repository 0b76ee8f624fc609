/** Logs and events can be read at any pace, but an agent that stops sending in the middle is given up. */
import type { ServerResponse } from 'node:http';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import { type FakeAgent, startFakeAgent, WRITTEN } from './fake-agent.ts';

/** far longer than any deadline of the client */
const PAUSE_MS = 600_000;
const LINES = 20_000;
const TEXT = 'a request was answered with 200 in 12 ms'.repeat(3);

let agent: FakeAgent;
/** the agent's answer, which stays open after its last line */
let response: ServerResponse;
beforeEach(async () => {
  const write = (line: (at: number) => object) => (_: unknown, to: ServerResponse) => {
    response = to;
    to.writeHead(200, { 'content-type': 'application/x-ndjson' });
    for (let at = 0; at < LINES; at += 1) to.write(`${JSON.stringify(line(at))}\n`);
    return WRITTEN;
  };
  agent = await startFakeAgent({
    'GET /services/:service/logs': write((at) => ({ task: 'web.1', line: `${at} ${TEXT}` })),
    'GET /events': write((at) => ({ kind: 'task.healthy', text: `${at} ${TEXT}` })),
  });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
});
afterEach(async () => {
  vi.useRealTimers();
  await agent.close();
});

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Lets the time pass, after all pending work has started its timers. */
async function passTime(ms: number): Promise<void> {
  await turn();
  vi.advanceTimersByTime(ms);
  for (let turns = 0; turns < 5; turns += 1) await turn();
}

test.each([
  ['a log', false],
  ['a log', true],
  ['events', false],
  ['events', true],
])('%s (followed: %s) can be read on after any pause', async (what, follow) => {
  const client = createClient(agent.socket);
  const query = { follow };
  const source =
    what === 'events' ? client.events({ query }) : client.logs({ params: { service: 'web' }, query });
  let count = 0;
  for await (const _ of source) {
    count += 1;
    if (count === 1 || count % 5_000 === 0) await passTime(PAUSE_MS);
    if (count === LINES) response.end();
  }
  expect(count).toBe(LINES);
});

test('a log fails when the agent stops sending in the middle', async () => {
  const source = createClient(agent.socket).logs({ params: { service: 'web' }, query: {} });
  const reader = source[Symbol.asyncIterator]();
  for (let count = 0; count < LINES; count += 1) await reader.next();
  const ended = expect(reader.next()).rejects.toThrow(
    'did not answer GET /services/:service/logs within 12 s',
  );
  await passTime(PAUSE_MS);
  await ended;
});
