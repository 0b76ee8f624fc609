/** `docker ps`: the containers of all hosts in one list, the newest first. */
import { z } from 'zod';
import { askEngine, passToEngine } from '../engine.ts';
import type { DockerReply, DockerRequest } from '../handler.ts';
import { type DockerFilters, dockerFiltersOf, queryFlag } from '../input.ts';
import { createFleetQuery, type FleetQuery, hostEngineWarnings } from './ask.ts';
import { type HostEngine, visibleEngines } from './engines.ts';
import { cacheContainerHost, locateEngineObject } from './locate.ts';
import { isOnAnyNetwork, type NetworkedContainer, withOverlayNetworks } from './networks.ts';

const names = z.array(z.string()).catch([]);
const listed = z.array(z.looseObject({ Id: z.string(), Names: names, Created: z.number() }));
type Container = z.infer<typeof listed>[number];

interface HostList {
  host: HostEngine;
  shown: Container[];
  /** includes the containers that the request filters out, since their names can clash too */
  all: Container[];
}

export async function listContainers(request: DockerRequest): Promise<DockerReply | undefined> {
  return request.host.member ? { body: await queryFleetContainers(request) } : passToEngine(request);
}

/**
 * Lists the containers that the request's query asks for. Engines do not know overlay networks, so that
 * filter is applied here.
 */
export async function queryFleetContainers(
  request: DockerRequest,
): Promise<(Container & NetworkedContainer)[]> {
  const { network, ...filters } = dockerFiltersOf(request);
  const query = new URLSearchParams(request.query);
  if (network) query.set('filters', JSON.stringify(filters));
  if (network && limitOf(request)) {
    query.delete('limit');
    query.set('all', '1');
  }
  const found = await (request.onlyHost === null
    ? listOfAll({ ...request, query })
    : askEngine<Container[]>(request, `/containers/json?${query}`));
  const shown = (found as (Container & NetworkedContainer)[]).flatMap((container) => {
    const whole = withOverlayNetworks(request, container);
    return !network || isOnAnyNetwork(whole, network) || isOnAnyNetwork(container, network) ? whole : [];
  });
  return shown.slice(0, limitOf(request));
}

async function listOfAll(request: DockerRequest): Promise<Container[]> {
  const hosts = visibleEngines(request);
  const { node, before, since, ...filters } = dockerFiltersOf(request);
  const bounds = await boundsOf(request, { before, since });
  const ask = createFleetQuery(request);
  const answers = await Promise.allSettled(hosts.map((host) => listOf(request, ask, host, filters, bounds)));
  const lists = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const errors = answers.map((answer) => (answer.status === 'rejected' ? answer.reason : null));
  if (lists.length === 0) throw errors[0];
  warn(
    request,
    hosts.flatMap((host, at) => (errors[at] ? hostEngineWarnings(host, errors[at]) : [])),
  );
  const clashing = clashesIn(lists);
  // Agents may share one engine, so a container can be in several lists.
  const merged = new Map<string, Container>();
  for (const { host, shown } of lists) {
    if (node && !node.includes(host.name) && !node.includes(host.id)) continue;
    for (const container of shown) {
      cacheContainerHost(container.Id, host);
      const Names = container.Names.map((name) => (clashing.has(name) ? `/${host.name}${name}` : name));
      merged.set(container.Id, { ...container, Names });
    }
  }
  return [...merged.values()].sort((a, b) => b.Created - a.Created);
}

const limitOf = ({ query }: DockerRequest): number | undefined =>
  Math.max(0, Number(query.get('limit'))) || undefined;

/**
 * A container that the filter `before` or `since` names. Only its own engine knows it, so other hosts compare
 * times.
 */
interface Bound {
  filter: string;
  host: HostEngine;
  name: string;
  seconds: number;
}

function boundsOf(request: DockerRequest, filters: DockerFilters): Promise<Bound[]> {
  const boundOf = async (filter: string, wanted: string): Promise<Bound> => {
    const { host, name } = await locateEngineObject(request, 'containers', wanted);
    const path = `/containers/${encodeURIComponent(name)}/json`;
    const { Created } = await createFleetQuery(request)(host, path, z.object({ Created: z.string() }));
    return { filter, host, name, seconds: Math.floor(Date.parse(Created) / 1000) };
  };
  return Promise.all(
    Object.entries(filters).flatMap(([filter, values = []]) => values.map((value) => boundOf(filter, value))),
  );
}

async function listOf(
  request: DockerRequest,
  ask: FleetQuery,
  host: HostEngine,
  filters: DockerFilters,
  bounds: Bound[],
): Promise<HostList> {
  const own = bounds.filter((bound) => bound.host.id === host.id);
  const wanted = { ...filters, ...Object.fromEntries(own.map(({ filter, name }) => [filter, [name]])) };
  const query = new URLSearchParams(request.query);
  query.set('filters', JSON.stringify(wanted));
  if (own.length < bounds.length && limitOf(request)) {
    // The limit applies after the times were compared. In Docker it includes ended containers.
    query.delete('limit');
    query.set('all', '1');
  }
  const isWhole = queryFlag(request, 'all') && !limitOf(request) && Object.keys(wanted).length === 0;
  const [found, all = found] = await Promise.all([
    ask(host, `/containers/json?${query}`, listed),
    isWhole ? undefined : ask(host, '/containers/json?all=1', listed),
  ]);
  const isWithin = ({ Created }: Container, bound: Bound): boolean =>
    own.includes(bound) || (bound.filter === 'before' ? Created < bound.seconds : Created > bound.seconds);
  return {
    host,
    all,
    shown: found.filter((container) => bounds.every((bound) => isWithin(container, bound))),
  };
}

/** The names that more than one container has. */
function clashesIn(lists: HostList[]): Set<string> {
  const ids = new Map<string, string>();
  const clashing = new Set<string>();
  for (const { Id, Names } of lists.flatMap(({ all }) => all))
    for (const name of Names) {
      if ((ids.get(name) ?? Id) !== Id) clashing.add(name);
      ids.set(name, Id);
    }
  return clashing;
}

/** Clients refuse answers with too many headers. */
const MAX_WARNINGS = 20;

/** Sends warnings as headers, since Docker's container list has no field for them. */
function warn({ response }: DockerRequest, warnings: string[]): void {
  for (const warning of warnings.slice(0, MAX_WARNINGS))
    response.appendHeader('Warning', `199 shoal ${JSON.stringify(warning.replace(/[^ -~]/g, '?'))}`);
}
