/** The routes `/_ping` and `/version`, with which clients identify the server. */

import type { IncomingHttpHeaders } from 'node:http';
import { release } from 'node:os';
import { VERSION } from '../../base/system/version.ts';
import { settledWithin } from '../../base/waiting.ts';
import { askEngine, openEngineResponse } from './engine.ts';
import { type DockerReply, type DockerRequest, type DockerRoutes, forReaders } from './handler.ts';
import { NEWEST_DOCKER_API, OLDEST_DOCKER_API } from './version.ts';

/** Each docker command begins with these routes, so they must answer while the engine hangs. */
const ENGINE_MS = 1_800;

export const withShortTimeout = (request: DockerRequest): DockerRequest => ({
  ...request,
  gone: AbortSignal.timeout(ENGINE_MS),
});

/** The headers of each engine's last answer to a ping, by host name. */
const pinged = new Map<string | null, IncomingHttpHeaders>();
/**
 * Timeout for later pings, before the cached headers are used. Otherwise a hung engine would delay each
 * command twice: at the ping, and at the request itself.
 */
const AGAIN_MS = 100;

async function engineHeaders(request: DockerRequest): Promise<IncomingHttpHeaders> {
  const { onlyHost } = request;
  const asked = openEngineResponse(withShortTimeout(request), '/_ping').then(
    (answer) => pinged.set(onlyHost, answer.resume().headers),
    () => pinged.set(onlyHost, pinged.get(onlyHost) ?? {}),
  );
  await (pinged.has(onlyHost) ? settledWithin(asked, AGAIN_MS) : asked);
  return pinged.get(onlyHost) ?? {};
}

async function ping(request: DockerRequest): Promise<void> {
  const engine = await engineHeaders(request);
  request.response.writeHead(200, {
    ...(engine['builder-version'] && { 'Builder-Version': engine['builder-version'] }),
    'Docker-Experimental': engine['docker-experimental'] ?? 'false',
    Ostype: 'linux',
    Swarm: request.host.member ? 'active/manager' : 'inactive',
    'Cache-Control': 'no-cache, no-store, must-revalidate',
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Length': 2,
  });
  request.response.end('OK');
}

interface Versions {
  Components?: { Name: string; Details?: object }[];
}

async function version(request: DockerRequest): Promise<DockerReply> {
  const engine = await askEngine<Versions>(withShortTimeout(request), '/version').catch((): Versions => ({}));
  const spoken = { ApiVersion: `1.${NEWEST_DOCKER_API}`, MinAPIVersion: `1.${OLDEST_DOCKER_API}` };
  const Arch = process.arch === 'x64' ? 'amd64' : process.arch;
  const Components = [...(engine.Components ?? []), { Name: 'shoal', Version: VERSION, Details: spoken }];
  const withoutEngine = { Version: VERSION, Os: 'linux', Arch, KernelVersion: release() };
  return { body: { ...withoutEngine, ...engine, ...spoken, Platform: { Name: 'shoal' }, Components } };
}

export const SYSTEM_ROUTES: DockerRoutes = {
  'HEAD /_ping': forReaders(ping),
  'GET /_ping': forReaders(ping),
  'GET /version': forReaders(version),
};
