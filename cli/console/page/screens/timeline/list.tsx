/** Lists events, newest first, with who asked for them. */
import { useState } from 'preact/hooks';
import type { EventInfo } from '../../../../../protocol/contract/api.ts';
import { mesh } from '../../connection/index.ts';
import { Button, links, Table } from '../../parts/index.ts';
import { plainText } from '../logs/plain.ts';
import { dayOf, isSameDay, timeOfDay } from '../streams/time.ts';
import { markOf } from './layout.ts';

const PAGE = 100;

/** Splits the text of an event into what happened and who asked, which protocol/events.ts puts at its end. */
function partsOf({ text, by, caller }: EventInfo): { what: string; who: string } {
  if (by === null) return { what: plainText(text), who: '' };
  const at = text.lastIndexOf(`, by an operator on ${by}`);
  return {
    what: plainText(at < 0 ? text : text.slice(0, at)),
    who: `${plainText(caller ?? 'an operator')} on ${by}`,
  };
}

const When = ({ event: { at } }: { event: EventInfo }) => (
  <time class="event-time muted" dateTime={at} title={at}>
    {!isSameDay(at, Date.now()) && <span>{dayOf(at)} </span>}
    {timeOfDay(at)}
  </time>
);

function What({ event }: { event: EventInfo }) {
  const { what, who } = partsOf(event);
  return (
    <span class="event-text">
      <i class={`event-mark is-${markOf(event)}`} />
      <span>
        {what}
        {who && <span class="muted"> · asked by {who}</span>}
      </span>
    </span>
  );
}

export function EventList({ events }: { events: readonly EventInfo[] }) {
  const [pages, setPages] = useState(1);
  const rows = events.slice(-PAGE * pages).reverse();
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
      {events.length > rows.length && (
        <Button onClick={() => setPages(pages + 1)}>Show earlier events</Button>
      )}
    </>
  );
}
