// The body of a request for an upgrade and the bytes after it arrive whole, however the network splits them.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readUpgradeBody } from '../../agent/serve/requests/upgrade.ts';

/** Answers with the body, a bar, and all that follows the body. */
const server = createServer().on('upgrade', async (message, stream, head) => {
  // An agent may first have to identify the caller.
  if (message.url === '/late') await sleep(20);
  const { body, rest } = await readUpgradeBody(message, stream, head);
  // It then asks an engine or another host.
  await sleep(5);
  message.socket.write(`${body}|${rest}`);
  message.socket.pipe(message.socket);
});

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void server.close());

/** The larger sizes fill the buffers of Node's streams. */
const size = fc.constantFrom(0, 2, 1_000, 65_536, 70_000, 300_000);
const paths = fc.constantFrom('/', '/late');
const cuts = fc.array(fc.oneof(fc.constantFrom(0, 1, 2), fc.nat(400_000)), { maxLength: 4 });

it('loses and repeats no byte', async () => {
  const law = fc.property(paths, size, size, cuts, async (path, bodyBytes, restBytes, positions) => {
    const body = 'b'.repeat(bodyBytes);
    const rest = 'r'.repeat(restBytes);
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1').setNoDelay();
    const answer = text(client);
    client.cork();
    client.write(`POST ${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n`);
    client.write(`Content-Length: ${bodyBytes}\r\n\r\n`);
    let sent = 0;
    for (const position of [...positions.toSorted((a, b) => a - b), bodyBytes + restBytes + 400_000]) {
      client.write((body + rest).slice(sent, position));
      client.uncork();
      sent = position;
      await sleep(2);
    }
    client.end('last');
    expect((await answer) === `${body}|${rest}last`).toBe(true);
  });
  await fc.assert(law, { seed: 1, numRuns: 150, plugins: [fc.timeout(60_000)], endOnFailure: true });
});
