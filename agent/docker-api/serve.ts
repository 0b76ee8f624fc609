/** Answers one request of Docker's API. No request can end the agent. */
import { type IncomingMessage, ServerResponse } from 'node:http';
import { httpStatus } from '../../protocol/contract/errors.ts';
import { ApiError } from '../api/handler.ts';
import { MAX_BODY_BYTES } from '../api/read-body.ts';
import { readUpgradeBody } from '../api/upgrade.ts';
import { CallFailed } from '../engine/docker/connection.ts';
import { type Dial, NoDocker } from '../engine/docker/dial.ts';
import { firstLineOf } from '../error-text.ts';
import type { Host } from '../host.ts';
import type { Log } from '../log.ts';
import { passToEngine } from './engine.ts';
import { DockerError, type DockerRequest, type Reply } from './handler.ts';
import { routerOf } from './router.ts';
import { ROUTES } from './routes.ts';
import { NEWEST, splitVersion } from './version.ts';

/** All that requests are served from. */
export interface DockerDesk {
  host: Host;
  log: Log;
  engine: Dial;
  /** Counts a stream until the returned function is called. Throws when too many are open. */
  countStream(): () => void;
}

const findRoute = routerOf(ROUTES);

/** `bytes`: the body of a request that asks for an upgrade. */
export async function serveDocker(
  desk: DockerDesk,
  message: IncomingMessage,
  response: ServerResponse,
  bytes: Buffer | null = null,
): Promise<void> {
  response.setHeader('Api-Version', `1.${NEWEST}`);
  try {
    const request = requestOf(desk, message, response, bytes);
    const { handler = passToEngine, params = {} } = findRoute(message.method ?? 'GET', request.path) ?? {};
    const answer = await handler({ ...request, params });
    if (answer) reply(response, answer);
  } catch (error) {
    const status = statusOf(error);
    if (status === null && !response.destroyed)
      desk.log('error', 'an API request failed', { url: message.url?.split('?')[0], error: String(error) });
    if (response.headersSent) response.destroy();
    else reply(response, { status: status ?? 500, body: { message: firstLineOf(error) } });
  }
}

/** Node gives such a request no response and does not read its body. With both, the usual handlers can serve it. */
export async function upgradeDocker(desk: DockerDesk, message: IncomingMessage, head: Buffer): Promise<void> {
  const { socket } = message;
  const { body, rest } = await readUpgradeBody(message, socket, head, MAX_BODY_BYTES);
  socket.unshift(rest);
  const response = new ServerResponse(message);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  response.once('finish', () => socket.destroySoon());
  socket.on('drain', () => response.emit('drain'));
  await serveDocker(desk, message, response, body);
}

function requestOf(
  { host, engine, countStream }: DockerDesk,
  message: IncomingMessage,
  response: ServerResponse,
  bytes: Buffer | null,
): DockerRequest {
  const url = URL.parse(message.url ?? '/', 'http://agent');
  if (!url) throw new DockerError(400, `${message.url} is not a path`);
  const gone = new AbortController();
  response.once('close', () => gone.abort('the client is gone'));
  return {
    ...{ host, engine, message, response, bytes },
    ...splitVersion(url.pathname),
    params: {},
    query: url.searchParams,
    isUpgrade: bytes !== null,
    gone: gone.signal,
    countAsStream() {
      gone.signal.throwIfAborted();
      response.once('close', countStream());
    },
  };
}

/** Null: the error is a bug. */
function statusOf(error: unknown): number | null {
  if (error instanceof DockerError) return error.status;
  if (error instanceof ApiError) return httpStatus(error.failure.code);
  // `docker inspect` tries containers and images before services, and goes on only after 404.
  if (error instanceof NoDocker) return 404;
  return error instanceof CallFailed ? 502 : null;
}

function reply(response: ServerResponse, { status = 200, body }: Reply): void {
  response.statusCode = status;
  // With a charset in the type, the docker command prints errors as raw JSON.
  if (body !== undefined) response.setHeader('Content-Type', 'application/json');
  response.end(body === undefined || Buffer.isBuffer(body) ? body : `${JSON.stringify(body)}\n`);
}
