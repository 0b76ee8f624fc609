/** Finds the host of a container or an exec instance. */
import { z } from 'zod';
import { settledWithin } from '../../../base/waiting.ts';
import { DockerError, type DockerRequest } from '../handler.ts';
import { createFleetQuery, hostEngineWarnings, isDockerNotFound } from './ask.ts';
import { type HostEngine, visibleEngines } from './engines.ts';

const NOUNS = { containers: 'container', exec: 'exec instance' };
export type EngineObjectKind = keyof typeof NOUNS;

export interface EngineObjectLocation {
  host: HostEngine;
  /** name or id by which that host's engine knows the object */
  name: string;
}

/** Ids of this length, which `docker ps` prints, are unique in the mesh. */
const SHORT_ID = 12;
/**
 * While hosts do not answer, a shorter word is not taken as an id prefix: `db` may be a container's name on
 * such a host.
 */
const MIN_SAFE_ID = 4;
/** Other hosts are asked only if this host's engine has not found the container within this time. */
const HEAD_START_MS = 100;
const REMEMBERED = 20_000;
/**
 * Caches the host of each short id that was seen. Containers never move, so no other host needs to be asked.
 */
const seen = new Map<string, HostEngine>();

export function cacheContainerHost(id: string, host: HostEngine): void {
  const short = id.slice(0, SHORT_ID);
  // Replace a host that is away: a host that has lost its identity returns with a new id and the same
  // containers.
  if (!seen.has(short) || seen.get(short)?.isAway?.()) seen.set(short, host);
  if (seen.size > REMEMBERED) seen.delete(seen.keys().next().value ?? '');
}

/**
 * `wanted` is `HOST/NAME`, a name, an id or an id prefix. For a name, a container of this host takes
 * precedence.
 */
export async function locateEngineObject(
  request: DockerRequest,
  kind: EngineObjectKind,
  wanted: string,
): Promise<EngineObjectLocation> {
  const hosts = visibleEngines(request);
  const [, prefix, rest] = /^\/?([^/]+)\/(.+)$/.exec(wanted) ?? [];
  const named = hosts.filter((host) => host.name === prefix);
  const name = (named.length > 0 && rest) || wanted.replace(/^\//, '');
  const known = hosts.filter(
    ({ id }) => id === seen.get(/^([0-9a-f]{12})[0-9a-f]*$/.exec(name)?.[1] ?? '')?.id,
  );
  const possible = [named, known].find((some) => some.length > 0) ?? hosts;
  const [first = hosts[0]] = possible;
  return { host: possible.length === 1 ? first : await search(request, kind, name, possible), name };
}

const inspected = z.union([
  z.object({ Id: z.string(), Name: z.string() }),
  z.object({ ID: z.string() }).transform(({ ID }) => ({ Id: ID, Name: '' })),
]);
type Match = z.infer<typeof inspected> & { host: HostEngine };

async function search(
  request: DockerRequest,
  kind: EngineObjectKind,
  name: string,
  hosts: HostEngine[],
): Promise<HostEngine> {
  const matches = new Map<string, Match>();
  const warnings: string[] = [];
  const isOwn = ({ id }: HostEngine): boolean => id === request.host.member?.identity.host;
  const ask = createFleetQuery(request);
  let isOwnSilent = false;
  const certain = Promise.withResolvers<HostEngine>();
  async function look(host: HostEngine): Promise<void> {
    try {
      const found = await ask(host, `/${kind}/${encodeURIComponent(name)}/json`, inspected);
      cacheContainerHost(found.Id, host);
      matches.set(found.Id, { ...found, host });
      if (found.Name === `/${name}` ? isOwn(host) : name.length >= SHORT_ID) certain.resolve(host);
    } catch (error) {
      const missing = isDockerNotFound(error) ? [] : hostEngineWarnings(host, error);
      warnings.push(...missing);
      isOwnSilent ||= isOwn(host) && missing.length > 0;
    }
  }
  const lookAt = (some: HostEngine[]): Promise<HostEngine | null> =>
    Promise.race([certain.promise, Promise.all(some.map(look)).then(() => null)]);
  const here = lookAt(hosts.filter(isOwn));
  const soon = (await settledWithin(here, HEAD_START_MS)) && (await here);
  const sure = soon || (await lookAt(hosts.filter((host) => !isOwn(host)))) || (await here);
  if (sure) return sure;
  const host = choose(kind, name, [...matches.values()], warnings);
  if (!isOwnSilent) return host;
  throw new DockerError(
    409,
    `the Docker engine of this host does not answer, and may also have a container named ${name}: write ${host.name}/${name}`,
  );
}

/** As in Docker, a name takes precedence over an id prefix. */
function choose(kind: EngineObjectKind, name: string, matches: Match[], warnings: string[]): HostEngine {
  const byName = matches.filter(({ Name }) => Name === `/${name}`);
  const mayBeId = byName.length === 0 && (warnings.length === 0 || name.length >= MIN_SAFE_ID);
  const best = mayBeId ? matches : byName;
  if (!best[0]) throw new DockerError(404, [`No such ${NOUNS[kind]}: ${name}`, ...warnings].join('; '));
  if (best.length === 1) return best[0].host;
  const names = best.map(({ host, Name }) => host.name + Name).sort();
  throw new DockerError(409, `several hosts have a container ${name}: write ${names.join(' or ')}`);
}
