// The proxy option `compress` in a real Caddy: clients get the same answers as without it, and text is
// smaller.
import { once } from 'node:events';
import { type IncomingMessage, type OutgoingHttpHeaders, type RequestListener, request } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { createGunzip, gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CADDY, OLD_CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { startProxy, startTask } from './loopback.ts';

const TEXT_TYPES = [
  'text/html; charset=utf-8',
  'text/css',
  'text/javascript',
  'application/javascript;charset=UTF-8',
  'application/json',
  'image/svg+xml',
];
const OTHER_TYPES = ['image/png', 'application/octet-stream', 'application/json-seq', 'text/event-stream'];
const LINE = 'const text = "compresses well";\n';
const GZIP = { 'accept-encoding': 'gzip, deflate, br' };

/** Serves the file that the query describes, and obeys ranges and conditions as a file server does. */
const files: RequestListener = ({ url = '', headers }, response) => {
  const { type, lines, status, etag } = JSON.parse(decodeURIComponent(url.split('?')[1] ?? ''));
  const body = LINE.repeat(lines);
  const names = (header: string | undefined) => header?.split(', ') ?? [];
  const strong = (tag: string) => tag.replace('W/', '');
  response.setHeader('etag', etag).setHeader('content-type', type);
  if (headers['if-match'] && !names(headers['if-match']).includes(etag)) response.writeHead(412).end();
  else if (names(headers['if-none-match']).map(strong).includes(strong(etag))) response.writeHead(304).end();
  else if (headers.range && lines > 0)
    response
      .writeHead(206, { 'content-range': `bytes 9-${body.length - 1}/${body.length}` })
      .end(body.slice(9));
  else response.writeHead(status, { 'content-length': body.length }).end(body);
};

const decoded = (answer: IncomingMessage) =>
  answer.headers['content-encoding'] === 'gzip' ? answer.compose(createGunzip()) : answer;

/** The answer to a HEAD may name an encoding, but has no body. */
async function decodedText(answer: IncomingMessage): Promise<string> {
  const body = await buffer(answer);
  return String(answer.headers['content-encoding'] === 'gzip' && body.length > 0 ? gunzipSync(body) : body);
}

/** Serves one task at /on with the option, and at /off without it. */
async function start(program: string, dialect: '2.8' | '2.6', listener: RequestListener) {
  const { to, server } = await startTask(listener);
  const { port } = await startProxy(program, dialect, [
    { path: '/on', to, options: ['compress'] },
    { path: '/off', to },
  ]);
  const send = (path: string, headers: OutgoingHttpHeaders, method = 'GET') =>
    request({
      host: '127.0.0.1',
      port,
      path,
      method,
      agent: false,
      headers: { host: 'app.test', ...headers },
    })
      .on('error', () => undefined)
      .end();
  const open = async (...args: Parameters<typeof send>): Promise<IncomingMessage> =>
    (await once(send(...args), 'response', { signal: AbortSignal.timeout(30_000) }))[0];
  return { server, send, open };
}

const visits = fc.record({
  file: fc.record({
    type: fc.constantFrom(...TEXT_TYPES, ...OTHER_TYPES),
    lines: fc.constantFrom(0, 1, 100, 5_000),
    status: fc.constantFrom(200, 200, 200, 404),
    etag: fc.constantFrom('"v1"', 'W/"v1"', '"gzip-"'),
  }),
  accepted: fc.constantFrom(GZIP, GZIP, GZIP, {}, { 'accept-encoding': 'gzip;q=0' }),
  method: fc.constantFrom('GET', 'GET', 'PUT', 'HEAD'),
  range: fc.constantFrom({}, {}, { range: 'bytes=9-' }),
  condition: fc.constantFrom('if-match', 'if-none-match', 'x-no-condition'),
  // TAG stands for the ETag of the first answer. A CDN makes it weak.
  tags: fc.constantFrom('TAG', 'TAG, "old"', '"old-gzip"', 'W/TAG'),
});

describe.skipIf(!ready.ok)('the option compress', () => {
  it.each([
    ['2.8', CADDY],
    ['2.6', OLD_CADDY],
  ] as const)('changes no status, content or condition in dialect %s', async (dialect, program) => {
    const { open } = await start(program, dialect, files);
    const law = fc.property(visits, async ({ file, accepted, method, range, condition, tags }) => {
      const query = encodeURIComponent(JSON.stringify(file));
      const read = async (answer: IncomingMessage) => [
        answer.statusCode,
        answer.headers['content-type'],
        answer.headers['content-range'],
        await decodedText(answer),
      ];
      async function visit(route: string) {
        const first = await open(`${route}?${query}`, accepted);
        const given = tags.replace('TAG', first.headers.etag ?? '').replace('W/W/', 'W/');
        const second = await open(`${route}?${query}`, { ...accepted, ...range, [condition]: given }, method);
        if (second.statusCode !== 200) expect(second.headers['content-encoding']).toBeUndefined();
        return { headers: first.headers, seen: [await read(first), await read(second)] };
      }
      const [on, off] = [await visit('/on'), await visit('/off')];
      expect(on.seen).toEqual(off.seen);
      const isText = TEXT_TYPES.includes(file.type) && file.status === 200 && file.lines > 1;
      const isCompressed = isText && accepted === GZIP && dialect !== '2.6';
      expect(on.headers['content-encoding']).toBe(isCompressed ? 'gzip' : undefined);
      if (isCompressed) expect(on.headers.vary).toBe('Accept-Encoding');
      expect(off.headers['content-encoding']).toBeUndefined();
    });
    await fc.assert(law, { numRuns: dialect === '2.6' ? 50 : 400 });
  });

  it.each([
    ['text/event-stream', { accept: 'text/event-stream' }],
    ['application/grpc-web', { 'content-type': 'application/grpc-web' }],
  ])('passes on the headers of %s before its first message', async (type, headers) => {
    const { open } = await start(CADDY, '2.8', (_, response) =>
      response.writeHead(200, { 'content-type': type }).flushHeaders(),
    );
    expect((await open('/on', { ...GZIP, ...headers })).statusCode).toBe(200);
  });

  it.each([
    ['text/html', 100],
    ['text/html', 1],
    ['text/event-stream', 100],
  ])(
    'passes on the first part of %s with %i lines, and lets the client see that it broke off',
    async (type, lines) => {
      const part = LINE.repeat(lines);
      const { open, server } = await start(CADDY, '2.8', (_, response) => {
        response.writeHead(200, { 'content-type': type }).write(part);
      });
      const stream = decoded(await open('/on', GZIP));
      let received = '';
      const ended = once(
        stream.on('data', (chunk: Buffer) => (received += chunk)),
        'end',
      ).then(
        () => 'whole',
        () => 'broken',
      );
      await expect.poll(() => received).toBe(part);
      server.closeAllConnections();
      expect(await ended).toBe('broken');
    },
  );

  it("leaves alone WebSockets, the task's own encoding, and the proxy's error page", async () => {
    const { open, send, server } = await start(CADDY, '2.8', ({ url, socket }, response) => {
      if (url === '/on/drop') socket.destroy();
      else
        response
          .writeHead(200, { 'content-type': 'text/css', 'content-encoding': 'br' })
          .end(LINE.repeat(100));
    });
    server.on('upgrade', (_, socket) =>
      socket.end('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'),
    );
    const [upgraded] = await once(
      send('/on', { ...GZIP, connection: 'Upgrade', upgrade: 'websocket' }),
      'upgrade',
    );
    expect(upgraded.statusCode).toBe(101);
    const own = await open('/on', GZIP);
    expect([own.headers['content-encoding'], String(await buffer(own))]).toEqual(['br', LINE.repeat(100)]);
    const dropped = await open('/on/drop', GZIP);
    expect([dropped.statusCode, String(await buffer(dropped))]).toEqual([
      502,
      expect.stringContaining('did not answer'),
    ]);
  });
});
