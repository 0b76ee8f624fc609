/** A slow engine is neither ending nor down. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { connectDocker } from '../../agent/drivers/engine/docker/connection.ts';
import { assertEngineAnswers } from '../../agent/drivers/engine/docker/leaving.ts';
import { openEngine } from '../../agent/drivers/engine/engine.ts';
import { ENGINE_TIMING } from '../../agent/drivers/engine/timing.ts';
import { isDown, isInventory, record } from './record.ts';

let server: Server;
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

/** Starts an engine without containers that answers each request after `delayOf` it. Returns its port. */
async function serve(delayOf: (path: string, isNew: boolean) => number): Promise<number> {
  const known = new Set<Socket>();
  server = createServer(({ socket, url = '' }, response) => {
    if (url.startsWith('/events')) return response.flushHeaders();
    const answer = url.startsWith('/containers') ? '[]' : '{"Id": "1"}';
    setTimeout(() => response.end(answer), delayOf(url, !known.has(socket)));
    known.add(socket);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

it('an engine that stalls, and then serves its old connections first, is not ending', async () => {
  let until = 0;
  const port = await serve((_, isNew) => Math.max(0, until - performance.now()) + (isNew ? 300 : 0));
  const connection = connectDocker({ url: 'here', host: '127.0.0.1', port });
  await connection.call('answer', 60_000, { path: '/_ping' });
  until = performance.now() + 1_200;
  await expect(assertEngineAnswers(connection, ENGINE_TIMING)).resolves.toBeUndefined();
  connection.close();
});

it('an engine that answers pings is not down while its list is slow', async () => {
  let lists = 0;
  const port = await serve((path) => {
    if (path.startsWith('/containers')) lists += 1;
    return lists > 0 && path !== '/_ping' ? 1_200 : 0;
  });
  const owner = { mesh: () => 'mesh', host: 'host' };
  const engine = openEngine(`tcp://127.0.0.1:${port}`, owner, { timing: { callMs: 1_000 } });
  const seen = record(engine);
  await expect.poll(() => seen.events.some((event) => isInventory(event) || isDown(event))).toBe(true);
  expect(seen.events.filter(isDown)).toEqual([]);
  await engine.close();
});
