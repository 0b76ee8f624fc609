// The program of registry-relay.ts, which runs inside a host. Arguments: its port, the registry's port, its
// folder.

import { appendFileSync, readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Behaviour } from './registry-relay.ts';

const [port, registryPort, dir = ''] = process.argv.slice(2);

const behaviour = (): Behaviour => JSON.parse(readFileSync(join(dir, 'mode'), 'utf8'));

async function* throttled(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    while (behaviour().bytesPerSecond === 0) await sleep(200);
    await sleep((1000 * chunk.length) / (behaviour().bytesPerSecond || Number.POSITIVE_INFINITY));
    yield chunk;
  }
}

createServer(async (asked, answer) => {
  const { method, url: path, headers } = asked;
  const { delayMs = 0, status, isSilent } = behaviour();
  appendFileSync(join(dir, 'requests'), `${method} ${path}\n`);
  if (isSilent) return;
  await sleep(delayMs);
  if (status !== undefined && path !== '/v2/') {
    const [code, message] = status === 429 ? ['TOOMANYREQUESTS', 'rate limit'] : ['DENIED', 'access denied'];
    answer.writeHead(status, { 'content-type': 'application/json' });
    return void answer.end(JSON.stringify({ errors: [{ code, message }] }));
  }
  const onward = request({ host: '127.0.0.1', port: registryPort, method, path, headers }, (told) => {
    answer.writeHead(told.statusCode ?? 502, told.headers);
    const isBlob = method === 'GET' && path?.includes('/blobs/');
    pipeline(isBlob ? throttled(told) : told, answer).catch(() => answer.destroy());
  });
  asked.pipe(onward).on('error', () => answer.destroy());
}).listen(Number(port), '127.0.0.1');
