/** A call that the engine refuses has failed and names a reason, whatever the engine's answer contains. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { connectDocker } from '../../agent/drivers/engine/docker/connection.ts';
import { dockerCopy } from '../../agent/drivers/engine/docker/copy.ts';

const BODIES = ['', ' \n', '{}', '{"message":""}', '{"message":" "}', '{"message":"no space left"}'];

it.each(BODIES)('a copy into a container fails if the engine answers 500 with %j', async (body) => {
  const server = createServer((request, response) => {
    if (request.url === '/_ping') return void response.end();
    request.resume().on('end', () => response.writeHead(500).end(body));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const connection = connectDocker({ url: 'here', host: '127.0.0.1', port });
  onTestFinished(() => {
    connection.close();
    server.close();
  });
  const session = await dockerCopy(connection, 'id', { action: 'write', path: '/data' }, 60_000);
  await session.write(Buffer.alloc(1024));
  session.endInput();
  let said = '';
  for await (const { bytes } of session.output) said += bytes;
  expect([await session.exitCode(), said]).toEqual([1, expect.stringMatching(/\S/)]);
});
