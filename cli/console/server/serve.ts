/** Serves the page and its WebSockets, on 127.0.0.1 or behind the proxy. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { WebSocketServer } from 'ws';
import { CommandError } from '../../base/failure.ts';
import { OPEN_PATH, SOCKET_PATH, SUBPROTOCOL, WRONG_TOKEN } from '../messages.ts';
import { type PageDocument, pageDocument } from './document.ts';
import { hasToken, headersFor, refusalOf } from './guard.ts';
import { serveTab } from './tab.ts';
import { createUplink, type Settings } from './uplink.ts';

/** A fixed port keeps bookmarks valid from one run to the next. */
export const DEFAULT_CONSOLE_PORT = 7465;
const MAX_MESSAGE_BYTES = 256 * 1024;

export interface Served {
  /** the link, with the token */
  url: string;
  close(): void;
}

/** `token`: null behind the proxy, which has signed the visitor in. */
export async function consoleServer(settings: Settings, token: string | null) {
  const page = await pageDocument();
  const isPublished = token === null;
  const uplink = createUplink(settings);
  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: MAX_MESSAGE_BYTES,
    handleProtocols: () => SUBPROTOCOL,
  });
  const server = createServer((request, response) => servePage(page, request, response, isPublished));
  server.on('upgrade', (request, connection, head) => {
    connection.on('error', () => {});
    if (refusalOf(request, true, isPublished) !== null || request.url !== SOCKET_PATH)
      return void connection.end('HTTP/1.1 403 Forbidden\r\n\r\n', () => connection.destroy());
    sockets.handleUpgrade(request, connection, head, (socket) => {
      // ws closes the socket after an error; an unhandled event would end the process.
      socket.on('error', () => {});
      if (token === null || hasToken(request, token)) serveTab(socket, uplink, settings);
      else socket.close(WRONG_TOKEN);
    });
  });
  return { server, sockets };
}

/**
 * Without `port` it takes the usual one, or any if that is in use. Throws CommandError if it cannot listen.
 */
export async function serveConsole(settings: Settings, port?: number): Promise<Served> {
  const token = randomBytes(24).toString('base64url');
  const { server, sockets } = await consoleServer(settings, token);
  await (port === undefined
    ? listen(server, DEFAULT_CONSOLE_PORT).catch(() => listen(server, 0))
    : listen(server, port));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${OPEN_PATH}#${token}`,
    close() {
      for (const socket of sockets.clients) socket.terminate();
      server.close().closeAllConnections();
    },
  };
}

async function listen(server: Server, port: number): Promise<void> {
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
  } catch (error) {
    const why = Object(error).code === 'EADDRINUSE' ? 'is in use' : `cannot be used (${Object(error).code})`;
    const message = `port ${port} of 127.0.0.1 ${why}: choose another with --port`;
    throw new CommandError({ code: 'BAD_REQUEST', message });
  }
}

function servePage(
  page: PageDocument,
  request: IncomingMessage,
  response: ServerResponse,
  isPublished: boolean,
): void {
  const refuse = (status: number, line: string): void =>
    void response.writeHead(status, { 'content-type': 'text/plain' }).end(`${line}\n`);
  const refusal = refusalOf(request, false, isPublished);
  if (refusal !== null) return refuse(403, refusal);
  const [path = ''] = (request.url ?? '').split('?');
  const isPage = path === '/' || path === OPEN_PATH;
  if (!isPage || request.method !== 'GET') return refuse(404, 'the console has no such page');
  const socketOrigin = `${isPublished ? 'wss' : 'ws'}://${request.headers.host}`;
  const takesGzip = request.headers['accept-encoding']?.includes('gzip');
  if (takesGzip) response.setHeader('content-encoding', 'gzip');
  response.setHeader('content-type', 'text/html; charset=utf-8');
  response.writeHead(200, headersFor(socketOrigin, page.scriptHash));
  response.end(takesGzip ? page.gzipped : page.html);
}
