/** Answers one request of Docker's API. No request can end the agent. */

import { type IncomingMessage, ServerResponse } from 'node:http';
import { unescape as decode } from 'node:querystring';
import type { Duplex } from 'node:stream';
import type { Caller } from '../../../protocol/base/contract/rights.ts';
import { httpStatus } from '../../../protocol/base/failures/errors.ts';
import { hasRight } from '../../../protocol/base/formats/rights.ts';
import { ApiError } from '../../base/api-error.ts';
import type { ConnectionLimiter } from '../../base/system/connection-limit.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { DockerFailed } from '../../drivers/engine/docker/connection.ts';
import { type DialEngine, EngineNotDocker } from '../../drivers/engine/docker/dial.ts';
import { dockerAnswerForReader, identifyCaller, missingRightError } from '../requests/caller.ts';
import type { AgentHost } from '../requests/host.ts';
import { readUpgradeBody } from '../requests/upgrade.ts';
import { restrictToHost } from './fleet/engines.ts';
import type { DockerParts, DockerRoute, DockerRoutes } from './handler.ts';
import { DockerError, type DockerHandler, type DockerReply, type DockerRequest } from './handler.ts';
import { DOCKER_ROUTES } from './routes.ts';
import { NEWEST_DOCKER_API, splitApiVersion } from './version.ts';

/** The context that request handlers work with. */
export interface DockerServerContext {
  host: AgentHost<DockerParts>;
  log: Log;
  room: ConnectionLimiter;
  engine: DialEngine;
  /** true: the socket that containers mount, which shows the containers of this host alone (rule A1) */
  isMounted: boolean;
  /** the caller of a request on this socket, unless headers name it or lower its right */
  caller: Caller;
  /** Counts a stream until the returned function is called. Throws when too many are open. */
  countStream(): () => void;
}

const PROBE_MS = 1_000;

interface Found extends DockerRoute {
  params: Record<string, string>;
}

/** Returns the function that finds the route of a request. The first route that matches wins. */
export function dockerRouter(routes: DockerRoutes): (method: string, path: string) => Found | null {
  const table = Object.entries(routes).map(([key, route]) => ({ pattern: patternOf(key), route }));
  return (method, path) => {
    const line = `${method} ${decode(path)}`;
    for (const { pattern, route } of table) {
      const match = pattern.exec(line);
      if (match) return { ...route, params: { ...match.groups } };
    }
    return null;
  };
}

function patternOf(route: string): RegExp {
  const source = route
    .replace(/^\*/, '\\w+')
    .replace(/:(\w+)/g, '(?<$1>[^/]+)')
    .replace(/\*(\w+)/g, '(?<$1>.+)');
  return new RegExp(`^${source}/?$`, 's');
}

const findRoute = dockerRouter(DOCKER_ROUTES);

/** `bytes`: the body of a request that asks for an upgrade. */
export async function serveDockerRequest(
  context: DockerServerContext,
  message: IncomingMessage,
  response: ServerResponse,
  bytes: Buffer | null = null,
): Promise<void> {
  response.setHeader('Api-Version', `1.${NEWEST_DOCKER_API}`);
  try {
    const request = requestOf(context, message, response, bytes);
    const { handler, params } = admit(context, request);
    // Wait for the first news of other hosts. Until then their tasks look lost, and a proxy would drop its
    // routes to them.
    await context.host.settled;
    const answer = await handler({ ...request, params });
    if (answer) reply(response, answer);
  } catch (error) {
    const status = statusOf(error);
    if (status === null && !response.destroyed)
      context.log('error', 'an API request failed', {
        url: message.url?.split('?')[0],
        error: String(error),
      });
    if (response.headersSent) response.destroy();
    else reply(response, { status: status ?? 500, body: { message: firstLineOf(error) } });
  }
}

/** Finds the handler of a request, and refuses a caller without the route's right (rule A5). */
function admit(
  context: DockerServerContext,
  { message, path, isUpgrade, caller }: DockerRequest,
): { handler: DockerHandler; params: DockerRequest['params'] } {
  const { method = 'GET' } = message;
  const route = findRoute(method, path);
  if (!route) throw new DockerError(404, 'page not found');
  // A body or an upgraded connection would carry bytes to the engine that no route has named.
  if (hasRight(caller.right, isUpgrade || hasBody(message) ? 'admin' : route.needs))
    return caller.right === 'admin' ? route : { ...route, handler: withoutValues(route.handler) };
  if (context.caller.right === 'admin') throw missingRightError(caller, 'admin', method, path);
  if (context.isMounted)
    context.host.member?.loop.post({ kind: 'socketRefused', request: `${method} ${path}` });
  throw new DockerError(
    403,
    `${method} ${path} is refused: this socket is read-only (:ro on its mount, or x-shoal: {socket: read-only})`,
  );
}

const hasBody = ({ headers }: IncomingMessage): boolean =>
  Number(headers['content-length']) > 0 || headers['transfer-encoding'] !== undefined;

/** Serves an upgrade request. Node creates no response for it, so this makes one for the usual handlers. */
export async function serveDockerUpgrade(
  context: DockerServerContext,
  message: IncomingMessage,
  stream: Duplex,
  head: Buffer,
): Promise<void> {
  const { socket } = message;
  const { body, rest } = await readUpgradeBody(message, stream, head);
  socket.unshift(rest);
  const response = new ServerResponse(message);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once('finish', () => socket.destroySoon());
  socket.on('drain', () => response.emit('drain'));
  // A disconnected client looks like a client that has only closed its input. An empty write fails only if
  // the client is gone.
  const probe = setInterval(() => {
    if (socket.destroyed) clearInterval(probe);
    else if (socket.readableEnded && socket.writable && socket.writableLength === 0) socket.write('');
  }, PROBE_MS);
  await serveDockerRequest(context, message, response, body);
}

function requestOf(
  { host, room, engine, isMounted, caller, countStream }: DockerServerContext,
  message: IncomingMessage,
  response: ServerResponse,
  bytes: Buffer | null,
): DockerRequest {
  const url = URL.parse(message.url ?? '/', 'http://agent');
  if (!url) throw new DockerError(400, `${message.url} is not a path`);
  const gone = new AbortController();
  response.once('close', () => gone.abort('the client is gone'));
  const whenGone = (free: () => void): void =>
    gone.signal.aborted ? free() : gone.signal.addEventListener('abort', free);
  const occupy = (): void => whenGone(room.occupy(message.socket));
  // Protect only complete requests and streams from eviction. Otherwise endless bodies could use up the
  // connection limit.
  if (hasBody(message)) message.once('end', occupy);
  else occupy();
  const [, inPath, path = url.pathname] = /^\/node\/([^/]+)(\/.*)$/.exec(url.pathname) ?? [];
  const request: DockerRequest = {
    host,
    engine,
    message,
    response,
    bytes,
    ...splitApiVersion(path),
    caller: identifyCaller(message, caller),
    isMounted,
    onlyHost: isMounted ? host.name : null,
    params: {},
    query: url.searchParams,
    isUpgrade: bytes !== null,
    gone: gone.signal,
    countAsStream() {
      gone.signal.throwIfAborted();
      whenGone(countStream());
      occupy();
    },
  };
  const chosen = inPath ?? message.headers['x-shoal-node'];
  if (!chosen) return request;
  if (isMounted)
    throw new DockerError(
      403,
      'a container cannot choose a host: its socket only reaches the Docker engine of its own host',
    );
  return restrictToHost(request, String(chosen));
}

/** Returns the HTTP status of an error. Null: the error is a bug. */
function statusOf(error: unknown): number | null {
  if (error instanceof DockerError) return error.status;
  if (error instanceof ApiError) return httpStatus(error.failure.code);
  // `docker inspect` tries containers and images before services, and goes on only after 404.
  if (error instanceof EngineNotDocker) return 404;
  return error instanceof DockerFailed ? 502 : null;
}

function reply(response: ServerResponse, { status = 200, body }: DockerReply): void {
  response.statusCode = status;
  // With a charset in the type, the docker command prints errors as raw JSON.
  if (body !== undefined) response.setHeader('Content-Type', 'application/json');
  response.end(body === undefined || Buffer.isBuffer(body) ? body : `${JSON.stringify(body)}\n`);
}

/** Answers a caller that may only read: no values of settings but those of labels (rule A3). */
const withoutValues =
  (handler: DockerHandler): DockerHandler =>
  async (request) => {
    const { path, query } = request;
    // The details of a container's log lines may be values of its variables.
    if (/^\/(services|tasks)\//.exec(path) === null) query.delete('details');
    const reply = await handler(request);
    if (!reply || reply.body === undefined) return reply ?? undefined;
    const body = Buffer.isBuffer(reply.body) ? JSON.parse(String(reply.body)) : reply.body;
    return { ...reply, body: dockerAnswerForReader(body) };
  };
