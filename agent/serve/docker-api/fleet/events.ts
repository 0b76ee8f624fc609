/** `docker events`: the events of all engines and of the mesh in one stream. */
import type { SwarmEvent } from '../../../../protocol/views/swarm/events.ts';
import { settledWithin } from '../../../base/waiting.ts';
import type { ResponseStream } from '../../requests/lines.ts';
import { DockerError, type DockerRequest } from '../handler.ts';
import { type DockerFilters, dockerFiltersOf, matchesLabelFilter, queryTimeMs } from '../input.ts';
import { openDockerStream } from '../streams.ts';
import { streamSwarmEvents } from '../swarm/events.ts';
import { EVENTS_END_GRACE_MS, followEngineEvents } from './engine-events.ts';
import type { HostEngine } from './engines.ts';

/** Past events are buffered for this long and up to this number, to sort the events of all hosts by time. */
const SORT_MS = 500;
const MAX_SORTED = 10_000;

export async function streamDockerEvents(request: DockerRequest): Promise<void> {
  const filters = dockerFiltersOf(request);
  const [sinceMs, untilMs] = [queryTimeMs(request, 'since'), queryTimeMs(request, 'until')];
  const endMs = untilMs ?? Number.POSITIVE_INFINITY;
  if ((sinceMs ?? 0) > endMs) throw new DockerError(400, '`since` time cannot be after `until` time');
  const hasPast = (sinceMs ?? untilMs) !== undefined;
  // The client may act as soon as it has the headers, before all engines are followed.
  if (!hasPast && !request.query.get('since')) request.query.set('since', (Date.now() / 1000).toFixed(3));
  const out = openDockerStream(request, 'application/json');
  const { event, release } = sorting(out);
  const ofMesh = async (one: SwarmEvent): Promise<void> => {
    if (matches(one, filters)) await event(JSON.stringify(one), one.timeNano);
  };
  const isPast = endMs <= Date.now();
  const engines = followEngineEvents(request, endMs, {
    event,
    missing: (host, warning) => ofMesh(warningEvent(host, warning)),
  });
  const mesh = streamSwarmEvents(
    request,
    { sinceMs: hasPast ? (sinceMs ?? 0) : undefined, untilMs, signal: request.gone },
    ofMesh,
  );
  // Live events of the mesh have no end of their own: they end with the answer.
  const all = isPast ? Promise.all([engines, mesh]) : Promise.race([engines, mesh.then(() => engines)]);
  if (hasPast) await settledWithin(all, isPast ? EVENTS_END_GRACE_MS : SORT_MS);
  await release();
  await all;
  out.end();
}

/** Buffers events until `release` writes them in order of time. Later events are written at once. */
function sorting(out: ResponseStream<string>) {
  let held: { line: string; timeNano: number }[] | null = [];
  async function release(): Promise<void> {
    const sorted = held?.sort((a, b) => a.timeNano - b.timeNano) ?? [];
    held = null;
    await Promise.all(sorted.map(({ line }) => out.write(`${line}\n`)));
  }
  async function event(line: string, timeNano: number): Promise<void> {
    if (!held) await out.write(`${line}\n`);
    else if (held.push({ line, timeNano }) >= MAX_SORTED) await release();
  }
  return { event, release };
}

function warningEvent({ id, name }: HostEngine, message: string): SwarmEvent {
  const now = Date.now();
  const Actor = { ID: id, Attributes: { name, message } };
  return {
    Type: 'node',
    Action: 'warning',
    Actor,
    scope: 'swarm',
    time: Math.floor(now / 1000),
    timeNano: now * 1e6,
  };
}

/** Filters that name an object by the beginning of its name or id. */
const OBJECTS = [
  'config',
  'container',
  'daemon',
  'image',
  'network',
  'node',
  'plugin',
  'secret',
  'service',
  'volume',
];

/** Applies Docker's filters to an event of the mesh. Engines apply them to their own events. */
function matches({ Type, Action, Actor, scope }: SwarmEvent, filters: DockerFilters): boolean {
  const allows = (filter: string, value: string): boolean => filters[filter]?.includes(value) ?? true;
  const isMeant = (start: string): boolean =>
    [Actor.ID, Actor.Attributes['name']].some((word) => word?.startsWith(start));
  return (
    allows('type', Type) &&
    allows('event', Action) &&
    allows('scope', scope) &&
    matchesLabelFilter(Actor.Attributes, filters['label']) &&
    OBJECTS.every((kind) => !filters[kind] || (kind === Type && filters[kind].some(isMeant)))
  );
}
