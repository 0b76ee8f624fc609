/** Lists events, newest first, with who asked for them. */
import { useMemo, useState } from 'preact/hooks';
import type { EventInfo } from '../../../../../protocol/base/contract/api.ts';
import { mesh } from '../../connection/index.ts';
import { address, changeQuery } from '../../frame/links.ts';
import { Button, links, Table } from '../../parts/index.ts';
import { plainText } from '../logs/plain.ts';
import { dayOf, isSameDay, timeOfDay } from '../streams/time.ts';
import { markOf } from './layout.ts';

const PAGE = 100;

/**
 * Splits the text of an event into what happened and who asked, which
 * protocol/membership/verdict/mesh-event.ts puts at its end.
 */
function partsOf({ text, by, caller, user }: EventInfo): { what: string; who: string } {
  if (by === null) return { what: plainText(text), who: '' };
  const at = text.lastIndexOf(user ? `, by the user ${user} through ${by}` : `, by an operator on ${by}`);
  return {
    what: plainText(at < 0 ? text : text.slice(0, at)),
    who: `${plainText(user ? `the user ${user}` : (caller ?? 'an operator'))} on ${by}`,
  };
}

const When = ({ event: { at } }: { event: EventInfo }) => (
  <time class="event-time muted" dateTime={at} title={at}>
    {!isSameDay(at, Date.now()) && <span>{dayOf(at)} </span>}
    {timeOfDay(at)}
  </time>
);

/** `since`: the time of the first of `times` equal events */
type Folded = EventInfo & { times?: number; since?: string };

const FOLDED_FROM = 3;

/** Keeps only the newest of events that the mesh repeats, as in a crash loop. */
function folded(events: readonly EventInfo[]): Folded[] {
  const alike = Map.groupBy(events, ({ id, by, text }) => (by === null ? text : id));
  return events.flatMap((event) => {
    const all = alike.get(event.text) ?? [];
    if (event.by !== null || all.length < FOLDED_FROM) return event;
    return event === all.at(-1) ? { ...event, times: all.length, since: all[0]?.at } : [];
  });
}

function What({ event }: { event: Folded }) {
  const { what, who } = partsOf(event);
  return (
    <span class="event-text">
      <i class={`event-mark is-${markOf(event)}`} />
      <span>
        {what}
        {who && <span class="muted"> · requested by {who}</span>}
        {event.since && (
          <span class="muted">
            {' '}
            · {event.times} times since <When event={{ ...event, at: event.since }} />
          </span>
        )}
      </span>
    </span>
  );
}

export function EventList({ events }: { events: readonly EventInfo[] }) {
  const [pages, setPages] = useState(1);
  const isWhole = address.value.query.has('repeats');
  const brief = useMemo(() => folded(events), [events]);
  const shown = isWhole ? events : brief;
  const rows = shown.slice(-PAGE * pages).reverse();
  const services = new Set(mesh.value?.services.map(({ name }) => name));
  const serviceOf = ({ service }: EventInfo) =>
    service !== null && services.has(service) ? <a href={links.service(service)}>{service}</a> : service;
  return (
    <>
      <Table
        label="Events"
        rows={rows}
        keyOf={({ id }) => id}
        columns={[
          { title: 'Time', cell: (event) => <When event={event} /> },
          { title: 'Event', cell: (event) => <What event={event} /> },
          { title: 'Service', cell: serviceOf, isMinor: true },
          { title: 'Kind', cell: ({ kind }) => <span class="mono muted">{kind}</span>, isMinor: true },
        ]}
      />
      {brief.length < events.length && (
        <Button onClick={() => changeQuery({ repeats: !isWhole })}>
          {isWhole ? 'Collapse repeated events' : 'Show each repeat'}
        </Button>
      )}
      {shown.length > rows.length && <Button onClick={() => setPages(pages + 1)}>Show earlier events</Button>}
    </>
  );
}
