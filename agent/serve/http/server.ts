/**
 * Serves `/healthz` and `/metrics` over HTTP to everybody who can reach `--http`. These pages change nothing.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { SocketAddress } from '../../../protocol/base/identity.ts';
import { ownHostFaults } from '../../../protocol/views/queries/hosts.ts';
import { limitConnections } from '../../base/system/connection-limit.ts';
import type { Log } from '../../base/system/log.ts';
import { portHolderText } from '../../base/system/port-holder.ts';
import type { AgentHost } from '../requests/host.ts';
import type { MetricsParts } from './metrics.ts';

interface Page {
  status: number;
  type: string;
  text: string;
}

const PLAIN = 'text/plain; charset=utf-8';
/** Time for a client to send its request. */
const REQUEST_MS = 10_000;
const LIMITS = { most: 200, mostOfOne: 100 };

const PAGES: Readonly<Record<string, (host: AgentHost<MetricsParts>) => Page | Promise<Page>>> = {
  '/healthz': health,
  // Load the metrics library at the first request.
  '/metrics': async (host) => {
    const { renderMetrics: metrics } = await import('./metrics.ts');
    return { status: 200, ...(await metrics(host)) };
  },
};

const FORBIDDEN = { status: 403, type: PLAIN, text: 'only for services with x-shoal: {metrics: true}\n' };

/** `isAllowed`: decides by the address of the client. */
export function startMetricsServer(
  listen: SocketAddress,
  host: AgentHost<MetricsParts>,
  log: Log,
  isAllowed = (_client: string) => true,
): Server {
  const server = createServer((request, response) => {
    if (!isAllowed(request.socket.remoteAddress ?? '')) return write(response, FORBIDDEN);
    answer(host, request, response).catch((error: unknown) => {
      log('error', 'an HTTP page failed', { url: request.url, error: String(error) });
      write(response, { status: 500, type: PLAIN, text: 'internal error: the agent has logged it\n' });
    });
  });
  server.requestTimeout = REQUEST_MS;
  server.headersTimeout = REQUEST_MS;
  limitConnections(server, LIMITS);
  // The agent runs on without these pages if their port is taken.
  server.on('error', async (error) => {
    const isTaken = 'code' in error && error.code === 'EADDRINUSE';
    const why = isTaken ? `the port is taken by ${await portHolderText('tcp', listen.port)}` : error.message;
    log('warn', `/healthz and /metrics are not served on ${listen.address}:${listen.port}: ${why}`);
  });
  server.listen(listen.port, listen.address);
  return server;
}

async function answer(
  host: AgentHost<MetricsParts>,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = request.url?.split('?', 1)[0] ?? '';
  const page = Object.hasOwn(PAGES, path) ? PAGES[path] : undefined;
  const known = Object.keys(PAGES).join(', ');
  if (!page) return write(response, { status: 404, type: PLAIN, text: `the only paths are ${known}\n` });
  if (request.method !== 'GET' && request.method !== 'HEAD')
    return write(response, { status: 405, type: PLAIN, text: `${path}: only GET is allowed\n` });
  write(response, await page(host));
}

function write(response: ServerResponse, { status, type, text }: Page): void {
  if (response.headersSent) return void response.end();
  response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(text) });
  response.end(response.req.method === 'HEAD' ? undefined : text);
}

/** Answers 200 while this host works as it should, else 503 with one reason a line. */
function health(host: AgentHost): Page {
  const problems = host.member?.loop.read(ownHostFaults) ?? ['not a member of a mesh yet'];
  if (problems.length === 0) return { status: 200, type: PLAIN, text: 'ok\n' };
  return { status: 503, type: PLAIN, text: `${problems.join('\n')}\n` };
}
