/**
 * Serves the agent's API on a unix socket that only root and Docker's group may use. Bodies have a size
 * limit, and no request can end the agent.
 */

import { chmodSync, chownSync, existsSync, lstatSync, mkdirSync, statSync, unlinkSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import type { Duplex } from 'node:stream';
import { API_PREFIX, type ApiRoutes, PROCESSING_HEADER } from '../../../protocol/base/contract/api.ts';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import type { Caller, Right } from '../../../protocol/base/contract/rights.ts';
import { API_ROUTES, type ApiRouteKind, type ApiRouteWith } from '../../../protocol/base/contract/routes.ts';
import { failure, httpStatus } from '../../../protocol/base/failures/errors.ts';
import { MAX_RESTORE_BYTES } from '../../../protocol/base/formats/backup-file.ts';
import { EXEC_PROTOCOL } from '../../../protocol/base/formats/exec-frames.ts';
import { hasRight, restrictedUser } from '../../../protocol/base/formats/rights.ts';
import { ApiError } from '../../base/api-error.ts';
import type { Settings } from '../../base/settings.ts';
import { limitConnections } from '../../base/system/connection-limit.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { MAX_BODY_BYTES } from '../../between/operations/own-routes.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import { relaySocketPaths, unixSocketAddress } from '../../drivers/engine/docker/mesh-socket/paths.ts';
import { engineDialer, localDockerTarget } from '../../drivers/engine/engine.ts';
import { usersSocketPath } from '../../features/users/account.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import { watchGuestContainers } from '../docker-api/attachable/keep.ts';
import type { DockerParts } from '../docker-api/handler.ts';
import { type DockerServerContext, serveDockerRequest, serveDockerUpgrade } from '../docker-api/serve.ts';
import { identifyCaller, jsonForCaller, missingRightError } from '../requests/caller.ts';
import { type ApiRequest, memberOf, withFreshness } from '../requests/handler.ts';
import type { AgentHost } from '../requests/host.ts';
import { withoutOtherStacks } from '../requests/other-stacks.ts';
import { parseJson, readBodyBytes } from '../requests/read-body.ts';
import { createRouter, type RouteMatch } from '../requests/router.ts';
import { readUpgradeBody, refuseUpgrade } from '../requests/upgrade.ts';
import {
  API_HANDLERS,
  type ApiParts,
  HTTP_UPGRADE_HANDLERS,
  OPERATION_HANDLERS,
  STREAM_HANDLERS,
} from './endpoints/index.ts';
import { streamOperation } from './endpoints/operations.ts';
import { enforceUserScope, recordDeniedRequest } from './scope.ts';
import { pipeSession } from './session.ts';
import { openSshUserAuth, type SshUserAuth } from './user-authenticator.ts';

/**
 * Connection limits for all clients of the socket together. Streams may take only half, so that commands
 * still work.
 */
const MAX_CONNECTIONS = 512;
const MAX_STREAMS = 256;
/** Length of the listen queue, so that a command is not refused during a burst of connections. */
const BACKLOG = 4_096;
/** `docker build` sends its arguments in the path, and the logins of all registries in a header. */
const MAX_HEAD_BYTES = 128 * 1024;
const ROUTES = Object.keys({
  ...API_HANDLERS,
  ...STREAM_HANDLERS,
  ...OPERATION_HANDLERS,
  ...HTTP_UPGRADE_HANDLERS,
}) as (keyof ApiRoutes)[];
const matchRoute = createRouter(ROUTES);

const isKind = <Kind extends ApiRouteKind>(
  route: keyof ApiRoutes,
  kind: Kind,
): route is ApiRouteWith<{ kind: Kind }> => API_ROUTES[route].kind === kind;

/** `gate`: only on the socket for users */
type Context = DockerServerContext & { host: AgentHost<ApiParts>; gate?: SshUserAuth };

/**
 * True for a path of shoal's own API. All other paths, and all requests from containers, go to the Docker
 * API. Only users who are admins may use the Docker API, since a request that passes to an engine has root
 * access.
 */
function isOwn({ isMounted, caller }: Context, { method = 'GET', url = '' }: IncomingMessage): boolean {
  const isOfShoal = !isMounted && url.startsWith('/shoal/');
  if (!isOfShoal && restrictedUser(caller.user))
    throw missingRightError(caller, 'admin', method, url.replace(/\?.*/s, ''));
  return isOfShoal;
}

/**
 * Opens the API socket and, if Docker runs on this machine, the sockets for containers. Rejects with a
 * one-line error on failure.
 */
export async function startApi(
  { socket, engine, usersDir }: Settings,
  host: AgentHost<ApiParts & DockerParts>,
  log: Log,
): Promise<Server[]> {
  const parts = { host, log, engine: engineDialer(engine) };
  const server = await listen(socket, { ...parts, isMounted: false, caller: { name: null, right: 'admin' } });
  if (usersDir !== null) server.once('close', serveUsers(usersDir, parts));
  const dockerSocket = localDockerTarget(engine)?.socketPath;
  if (dockerSocket === undefined) return [server];
  shareSocketWithGroup(server, socket, dockerSocket, log);
  const { folder, agent } = relaySocketPaths(socket);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const mounted = (right: Right) => ({ ...parts, isMounted: true, caller: { name: 'a container', right } });
  const reading = unixSocketAddress(relaySocketPaths(socket, true).agent);
  server.once('close', watchGuestContainers(parts));
  return [
    server,
    await listen(unixSocketAddress(agent), mounted('admin')),
    await listen(reading, mounted('read')),
  ];
}

/**
 * Opens the socket for users once the installer has made their account. Returns the function that closes it.
 */
function serveUsers(home: string, parts: Pick<Context, 'host' | 'log' | 'engine'>): () => void {
  const gate = openSshUserAuth(parts.host, streamCounter);
  let open: Promise<Server | undefined> | undefined;
  const look = (): void => {
    if (open || !existsSync(dirname(usersSocketPath(home)))) return;
    // The folder lets only the account in.
    open = listen(
      usersSocketPath(home),
      { ...parts, gate, isMounted: false, caller: { name: null, right: 'read' } },
      0o666,
    ).catch(
      (error) => void parts.log('warn', `this host does not accept user logins: ${firstLineOf(error)}`),
    );
  };
  const stopLooking = everySeconds(2, look);
  look();
  return () => {
    stopLooking();
    gate.close();
    void open?.then((server) => server?.close().closeAllConnections());
  };
}

/** Each socket has its own limits, so that containers cannot lock operators out. */
async function listen(
  socket: string,
  parts: Omit<Context, 'room' | 'countStream'>,
  mode = 0o600,
): Promise<Server> {
  const { log } = parts;
  await clearSocket(socket);
  const server = createServer(
    { maxHeaderSize: MAX_HEAD_BYTES },
    (request, response) => context.gate?.greet(request, response) || void serve(context, request, response),
  );
  const room = limitConnections(server, { most: MAX_CONNECTIONS, mostOfOne: MAX_CONNECTIONS });
  const context: Context = { ...parts, room, countStream: streamCounter() };
  server.on('upgrade', (request, socket, head) => void upgrade(context, request, socket, head));
  // Uploading an image to the engine may take any time. Bodies that the agent reads have their own timeout.
  server.requestTimeout = 0;
  // Docker's clients expect idle connections to stay open.
  server.keepAliveTimeout = 0;
  server.headersTimeout = 10_000;
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) =>
      reject(new Error(`cannot listen on --socket ${socket}: ${error.message}`)),
    );
    server.listen({ path: socket, backlog: BACKLOG }, resolve);
  });
  // A failed accept, as when file descriptors run out, must not end the agent.
  server.removeAllListeners('error').on('error', (error) => log('warn', `API: ${error.message}`));
  chmodSync(socket, mode);
  return server;
}

/**
 * Deletes a stale socket file. Throws if another agent answers on the socket, or if the file is not a socket.
 */
async function clearSocket(socket: string): Promise<void> {
  mkdirSync(dirname(socket), { recursive: true });
  const there = lstatSync(socket, { throwIfNoEntry: false });
  if (!there) return;
  if (!there.isSocket()) throw new Error(`--socket ${socket}: this file is not a socket; use another path`);
  const answered = await new Promise<boolean>((resolve) => {
    const probe = connect(socket, () => resolve(true)).on('error', () => resolve(false));
    probe.unref().on('connect', () => probe.destroy());
  });
  if (answered)
    throw new Error(
      `--socket ${socket}: another agent is listening there (stop it, or use another --socket)`,
    );
  unlinkSync(socket);
}

const AT_WORK = { everyMs: 2_000, times: 15 };

/** Lets a client tell a slow agent from one that hangs. */
function sayAtWork(response: ServerResponse): void {
  // Send the first sign at once: the request may have waited for a busy event loop, and no timer runs while
  // its answer is computed.
  response.writeProcessing();
  let left = AT_WORK.times;
  const timer = setInterval(() => {
    if (response.headersSent || left-- === 0) clearInterval(timer);
    else response.writeProcessing();
  }, AT_WORK.everyMs);
  response.once('close', () => clearInterval(timer));
}

async function serve(ofSocket: Context, message: IncomingMessage, response: ServerResponse): Promise<void> {
  const { host, gate } = ofSocket;
  const context = { ...ofSocket };
  try {
    if (gate) Object.assign(context, await gate.identify(message.socket));
    if (!isOwn(context, message)) return await serveDockerRequest(context, message, response);
    if (message.headers[PROCESSING_HEADER]) sayAtWork(response);
    const url = URL.parse(message.url ?? '/', 'http://agent');
    if (!url) throw new ApiError('BAD_REQUEST', `${message.url} is not a path`);
    const found = admit(context, message, url.pathname);
    const request: ApiRequest<ApiParts> = {
      params: found.params,
      caller: found.caller,
      query: url.searchParams,
      body: parseJson(
        await readBodyBytes(message, found.route === 'POST /restore' ? MAX_RESTORE_BYTES : MAX_BODY_BYTES),
      ),
      host,
    };
    // The request is complete: protect its connection from eviction until the answer is sent.
    response.once('close', context.room.occupy(message.socket));
    if (isKind(found.route, 'upgrade'))
      throw new ApiError('BAD_REQUEST', `${url.pathname} needs an upgraded connection`);
    enforceUserScope(found.route, request);
    if (isKind(found.route, 'stream')) {
      const answer = STREAM_HANDLERS[found.route];
      return await streaming(context, () => answer(request, response));
    }
    if (isKind(found.route, 'operation')) {
      const planned = OPERATION_HANDLERS[found.route](request);
      return await streaming(context, () => operate(planned, request, response));
    }
    const answer = await API_HANDLERS[found.route](request);
    const envelope = withFreshness<unknown>(request, answer);
    reply(response, 200, jsonForCaller(found.caller, withoutOtherStacks(found.route, request, envelope)));
  } catch (error) {
    fail(response, failureOf(error, message, context));
  }
}

/** Begins an operation, which goes on when this client is gone, and lets the client follow it. */
function operate(
  { run, ...about }: PlannedOperation<ApiAnswer<unknown>, object>,
  request: ApiRequest<ApiParts>,
  response: ServerResponse,
): Promise<void> {
  const id = memberOf(request).operations.begin(
    {
      ...about,
      run: async (...given) => withFreshness(request, await run(...given)),
    },
    request.caller.name,
    request.caller.user?.name,
  );
  return streamOperation(request, response, id);
}

function streamCounter(): Context['countStream'] {
  let open = 0;
  return () => {
    if (open >= MAX_STREAMS)
      throw new ApiError(
        'BUSY',
        `this host has reached its limit of ${MAX_STREAMS} open log streams, event streams and commands: close some of them first`,
      );
    open += 1;
    return () => {
      open -= 1;
    };
  };
}

/** Runs a streaming answer, which may never end. Throws when too many streams are open. */
async function streaming(context: Context, run: () => Promise<void>): Promise<void> {
  const done = context.countStream();
  try {
    await run();
  } finally {
    done();
  }
}

async function upgrade(
  ofSocket: Context,
  message: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): Promise<void> {
  const { host, gate, room } = ofSocket;
  const context = { ...ofSocket };
  // Ignore socket errors: a client that disconnects must not end the agent.
  socket.on('error', () => undefined);
  try {
    if (gate) Object.assign(context, await gate.identify(message.socket));
    if (!isOwn(context, message)) return await serveDockerUpgrade(context, message, socket, head);
    const { pathname } = new URL(message.url ?? '/', 'http://agent');
    const { route, params, caller } = admit(context, message, pathname);
    if (!isKind(route, 'upgrade'))
      throw new ApiError('BAD_REQUEST', `${pathname} does not accept a connection upgrade`);
    if (message.headers.upgrade !== EXEC_PROTOCOL)
      throw new ApiError('BAD_REQUEST', `${pathname} only supports the protocol ${EXEC_PROTOCOL}`);
    const { body, rest } = await readUpgradeBody(message, socket, head);
    const request = { params, query: new URLSearchParams(), body: parseJson(body), host, caller };
    socket.once('close', room.occupy(message.socket));
    enforceUserScope(route, request);
    const { begin, lost } = HTTP_UPGRADE_HANDLERS[route];
    await streaming(context, async () => pipeSession(message.socket, await begin(request), rest, lost));
  } catch (error) {
    refuseUpgrade(socket, failureOf(error, message, context));
  }
}

function failureOf(error: unknown, message: IncomingMessage, context: Context): Failure {
  if (error instanceof ApiError) {
    recordDeniedRequest(
      context,
      `${message.method} ${message.url?.replace(API_PREFIX, '').replace(/\?.*/s, '')}`,
      error.failure,
    );
    return error.failure;
  }
  context.log('error', 'an API request failed', { url: message.url, error: String(error) });
  return failure('INTERNAL', firstLineOf(error));
}

/** Finds the route of a request, and refuses a caller without the route's right (rule A5). */
function admit(
  context: Context,
  message: IncomingMessage,
  path: string,
): RouteMatch<keyof ApiRoutes> & { caller: Caller } {
  const { method = 'GET' } = message;
  const found = findRoute(method, path);
  const caller = identifyCaller(message, context.caller);
  const { needs } = API_ROUTES[found.route];
  if (!hasRight(caller.right, needs)) throw missingRightError(caller, needs, method, path);
  return { ...found, caller };
}

function findRoute(method: string, path: string): RouteMatch<keyof ApiRoutes> {
  const inside = path.startsWith(`${API_PREFIX}/`) ? path.slice(API_PREFIX.length) : '';
  const found = matchRoute(method, inside);
  if (!Array.isArray(found)) return found;
  if (found.length > 0) throw new ApiError('BAD_REQUEST', `${method} ${path}: use ${found.join(' or ')}`);
  throw new ApiError('NOT_FOUND', `${method} ${path}: there is no such endpoint`, 'unknown-route');
}

function reply(response: ServerResponse, status: number, json: string): void {
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(json);
}

function fail(response: ServerResponse, error: Failure): void {
  // Docker's clients read `message`.
  const ofDocker = !response.req.url?.startsWith('/shoal/') && { message: error.message };
  if (response.headersSent) response.end();
  else reply(response, httpStatus(error.code), `${JSON.stringify({ error, ...ofDocker })}\n`);
}

const GROUP_MAY_USE = 0o060;
/** Docker may start after the agent. */
const LOOK_MS = 2_000;

/**
 * Opens the agent's socket to the group that may use Docker's socket. Its members already have root access.
 */
function shareSocketWithGroup(server: Server, socket: string, dockerSocket: string, log: Log): void {
  const share = (): void => {
    try {
      const docker = statSync(dockerSocket, { throwIfNoEntry: false });
      if (!docker) return;
      if ((docker.mode & GROUP_MAY_USE) === GROUP_MAY_USE) {
        chownSync(socket, -1, docker.gid);
        chmodSync(socket, 0o660);
      }
    } catch (error) {
      log('warn', `only this user may use ${socket}: ${error instanceof Error ? error.message : error}`);
    }
    clearInterval(timer);
  };
  const timer = setInterval(share, LOOK_MS).unref();
  server.once('close', () => clearInterval(timer));
  share();
}
