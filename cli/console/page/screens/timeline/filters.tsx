/** The filters of the timeline, which its address holds. */
import type { EventInfo } from '../../../../../protocol/base/contract/api.ts';
import { mesh } from '../../connection/index.ts';
import { changeQuery, compareNames } from '../../parts/index.ts';
import { Choice, SearchField } from '../streams/controls.tsx';
import { PERIODS, periodMs } from '../streams/time.ts';
import { markOf } from './layout.ts';

export type EventFilter = Record<'q' | 'host' | 'service' | 'kind' | 'since', string>;

const KINDS = [
  ['', 'All events'],
  ['trouble', 'Problems'],
  ['asked', 'User actions'],
  ['host', 'Hosts'],
  ['service', 'Services'],
  ['task', 'Tasks'],
  ['rollout', 'Updates'],
] as const;

export function filterOf(query: URLSearchParams): EventFilter {
  const value = (key: string): string => query.get(key) ?? '';
  const since = periodMs(value('since')) === null ? '1h' : value('since');
  return { q: value('q'), host: value('host'), service: value('service'), kind: value('kind'), since };
}

function isOfKind(event: EventInfo, kind: string): boolean {
  if (kind === 'trouble') return markOf(event) === 'bad';
  if (kind === 'asked') return event.by !== null;
  return kind === '' || `${event.kind}.`.startsWith(`${kind}.`);
}

export const passesEventFilter = (event: EventInfo, { q, host, service, kind }: EventFilter): boolean =>
  (host === '' || event.host === host || event.from === host) &&
  (service === '' || event.service === service) &&
  isOfKind(event, kind) &&
  `${event.text} ${event.kind}`.toLowerCase().includes(q.toLowerCase());

function optionsOf(all: string, names: (string | null)[]): [string, string][] {
  const known = [...new Set(names)].filter((name) => name !== null);
  known.sort(compareNames);
  return [['', all], ...known.map((name): [string, string] => [name, name])];
}

export function Filters({ filter, events }: { filter: EventFilter; events: readonly EventInfo[] }) {
  const field = (key: keyof EventFilter) => ({
    value: filter[key],
    onChange: (value: string) => changeQuery({ [key]: value }),
  });
  const { hosts = [], services = [] } = mesh.value ?? {};
  const hostNames = [...hosts.map(({ name }) => name), ...events.map(({ host }) => host)];
  const serviceNames = [...services.map(({ name }) => name), ...events.map(({ service }) => service)];
  return (
    <div class="filters">
      <SearchField label="Search the events" {...field('q')} />
      <Choice label="Host" options={optionsOf('All hosts', hostNames)} {...field('host')} />
      <Choice label="Service" options={optionsOf('All services', serviceNames)} {...field('service')} />
      <Choice label="Kind" options={KINDS} {...field('kind')} />
      <Choice label="Period" options={PERIODS} {...field('since')} />
    </div>
  );
}
