/** The timeline screen: the events of the mesh in lanes by host, and as a list. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { EventGap, EventInfo } from '../../../../../protocol/base/contract/api.ts';
import { freshness, stream } from '../../connection/index.ts';
import {
  Button,
  count,
  Empty,
  Failed,
  Loading,
  Notice,
  now,
  Page,
  type ScreenProps,
  Section,
} from '../../parts/index.ts';
import { PauseButton, ReadingStatus } from '../streams/controls.tsx';
import { keepOpen, type Reading } from '../streams/keep-open.ts';
import { periodMs, timeOfDay } from '../streams/time.ts';
import { type BufferedEvents, eventBuffer, MAX_EVENTS } from './buffer.ts';
import { Filters, filterOf, passesEventFilter } from './filters.tsx';
import { Lanes, Legend, type Picked } from './lanes.tsx';
import { laneOf } from './layout.ts';
import { EventList } from './list.tsx';
import './timeline.css';

type Read = BufferedEvents & { reading: Reading };

function useEvents(since: string): Read {
  const [read, setRead] = useState<Read>({
    events: [],
    isCut: false,
    silent: [],
    reading: { is: 'opening' },
  });
  useEffect(() => {
    const story = eventBuffer();
    const query = { follow: true, sinceMs: Math.max(0, Date.now() - (periodMs(since) ?? 0)) };
    return keepOpen<EventInfo | EventGap>({
      open(handlers) {
        story.reopen();
        return stream('GET /events', { query }, handlers);
      },
      line: story.add,
      draw: (reading) => setRead({ ...story.take(), reading }),
    });
  }, [since]);
  return read;
}

function isIn(event: EventInfo, { lane, fromMs, toMs }: Picked): boolean {
  const atMs = Date.parse(event.at);
  return laneOf(event) === lane && atMs >= fromMs && atMs < toMs;
}

export function Screen({ query }: ScreenProps) {
  const filter = filterOf(query);
  const read = useEvents(filter.since);
  const [held, setHeld] = useState<{ events: BufferedEvents['events']; atMs: number } | null>(null);
  const [picked, setPicked] = useState<Picked | null>(null);
  useEffect(() => setHeld(null), [filter.since]);
  useEffect(() => setPicked(null), [JSON.stringify(filter)]);
  const all = held?.events ?? read.events;
  const shown = useMemo(
    () => all.filter((event) => passesEventFilter(event, filter)),
    [all, query.toString()],
  );
  const listed = picked ? shown.filter((event) => isIn(event, picked)) : shown;
  const toggle = (): void => setHeld(held ? null : { events: all, atMs: Date.now() });
  const where = picked
    ? ` of ${picked.lane || 'the mesh'} from ${timeOfDay(picked.fromMs)} to ${timeOfDay(picked.toMs)}`
    : '';
  return (
    <Page
      title="Timeline"
      status={<ReadingStatus reading={read.reading} isPaused={held !== null} />}
      actions={<PauseButton isPaused={held !== null} onClick={toggle} />}
    >
      <Filters filter={filter} events={all} />
      <Missing {...read} />
      <Section title="By host" actions={<Legend />}>
        <Lanes all={all} shown={shown} nowMs={held?.atMs ?? now.value} picked={picked} onPick={setPicked} />
      </Section>
      <Section
        title="Events"
        note={`${count(listed.length, 'event')}${where}`}
        actions={picked && <Button onClick={() => setPicked(null)}>Show all</Button>}
      >
        {listed.length > 0 ? <EventList events={listed} /> : <Nothing {...read} />}
      </Section>
    </Page>
  );
}

function Missing({ reading, events, silent, isCut }: Read) {
  const names = [...new Set([...silent, ...(freshness.value?.silent ?? [])])].join(', ');
  return (
    <>
      {reading.is === 'broken' && events.length > 0 && (
        <Notice tone="warn">
          New events are not arriving: {reading.error.message}. The console keeps retrying.
        </Notice>
      )}
      {names && (
        <Notice tone="warn">
          No answer from {names}: events that were recorded only there may be missing.
        </Notice>
      )}
      {isCut && (
        <Notice tone="idle">
          Only the newest {count(MAX_EVENTS, 'event')} are shown. Run shoal events to see older ones.
        </Notice>
      )}
    </>
  );
}

function Nothing({ reading, events }: Read) {
  if (events.length > 0)
    return <Empty title="No event matches">Change the filters, or choose a longer period.</Empty>;
  if (reading.is === 'opening') return <Loading />;
  if (reading.is === 'broken') return <Failed error={reading.error} />;
  return (
    <Empty title="No events in this period">Choose a longer period. New events appear as they happen.</Empty>
  );
}
