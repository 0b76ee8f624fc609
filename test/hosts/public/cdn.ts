// A stand-in for Cloudflare and for a provider's load balancer. It ends TLS, redirects all HTTP to HTTPS, and
// checks the health of hosts.
import { once } from 'node:events';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import { createServer } from 'node:net';
import { TLSSocket } from 'node:tls';
import { selfSigned } from '../../self-signed.ts';
import type { Bed } from '../bed.ts';
import { outsideOf } from './dns.ts';
import { visit } from './visitor.ts';

export interface Cdn {
  address: string;
  /** the certificate that clients see */
  cert: string;
  /** Cloudflare's SSL modes: HTTP to the hosts, HTTPS with any certificate, or HTTPS with one from `root` */
  mode: 'flexible' | 'full' | 'strict';
  /** asks all hosts for the health URL, and from then on uses only those that have answered */
  checkHealth(): Promise<string[]>;
  close(): void;
}

export async function startCdn(bed: Bed, root: string): Promise<Cdn> {
  const address = outsideOf(bed);
  const { cert, key } = selfSigned(bed.host(1).dir, 'DNS:*.cdn.test');
  const hosts = bed.hosts().map((host) => host.address);
  let origins = hosts;
  let turn = 0;
  const pass = (asked: IncomingMessage, response: ServerResponse): void => {
    const { method, url: path, headers, socket } = asked;
    const [name = ''] = (headers.host ?? '').split(':');
    response.setHeader('server', 'cloudflare');
    if (!(socket instanceof TLSSocket))
      return void response.writeHead(301, { location: `https://${name}${path}` }).end();
    const chain = [headers['x-forwarded-for'] ?? [], socket.remoteAddress].flat().join(', ');
    const passed = (cdn.mode === 'flexible' ? http : https).request({
      ...{ host: origins[turn++ % origins.length], method, path, agent: false },
      ...{ servername: name, ca: root, rejectUnauthorized: cdn.mode === 'strict' },
      headers: { ...headers, 'x-forwarded-for': chain, 'x-forwarded-proto': 'https' },
    });
    passed.on('response', (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 520, { ...answer.headers, server: 'cloudflare' })),
    );
    passed.on('error', ({ code = '' }: NodeJS.ErrnoException) => {
      if (response.headersSent) response.destroy();
      else response.writeHead(/CERT|VERIFY/.test(code) ? 526 : /SSL|EPROTO/.test(code) ? 525 : 521).end();
    });
    asked.pipe(passed);
  };
  const [plain, secure] = [http.createServer(pass), https.createServer({ cert, key }, pass)];
  // pebble follows a redirect to HTTPS on the port of the first request, so each port takes both protocols.
  const doors = [80, 443].map((port) =>
    createServer((socket) =>
      socket
        .on('error', () => undefined)
        .once('data', (first: Buffer) => {
          socket.pause().unshift(first);
          (first[0] === TLS_HANDSHAKE ? secure : plain).emit('connection', socket);
          process.nextTick(() => socket.resume());
        }),
    ).listen(port, address),
  );
  const cdn: Cdn = {
    ...{ address, cert, mode: 'full' },
    async checkHealth() {
      const ask = (host: string) =>
        visit(host, `http://${host}/.well-known/shoal-health`, { signal: AbortSignal.timeout(3_000) });
      const answers = await Promise.all(hosts.map((host) => ask(host).catch(() => null)));
      origins = hosts.filter((_, at) => answers[at]?.status === 200);
      return origins;
    },
    close() {
      for (const door of doors) door.close();
    },
  };
  await Promise.all(doors.map((door) => once(door, 'listening')));
  return cdn;
}

const TLS_HANDSHAKE = 0x16;
