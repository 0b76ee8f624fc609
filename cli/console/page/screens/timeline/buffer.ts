/** Keeps the newest events in order of time, each once, also if they are read again from another host. */
import type { EventGap, EventInfo } from '../../../../../protocol/base/contract/api.ts';

export const MAX_EVENTS = 5_000;

export interface BufferedEvents {
  /** oldest first */
  events: readonly EventInfo[];
  /** true if older events were dropped */
  isCut: boolean;
  /** names of hosts that did not answer */
  silent: string[];
}

/** Each host gives its own id to these events, so another read may bring the same event with another id. */
const TOLD_BY_MANY = /^host\.(suspect|stalled|agent-down|failed|back)$|^service\.conflict$/;
/** Reports of such an event lie at most this far apart, as in agent/features/gather/event-merger.ts. */
const SAME_MS = 30_000;

const isGap = (line: EventInfo | EventGap): line is EventGap => line.kind === 'gap';
const apartMs = (a: EventInfo, b: EventInfo): number => Math.abs(Date.parse(a.at) - Date.parse(b.at));

export function eventBuffer() {
  let known = new Map<string, EventInfo>();
  /** events of earlier reads that this read may repeat with another id */
  let unmatched: EventInfo[] = [];
  const silent = new Set<string>();
  let isCut = false;

  function twinOf(event: EventInfo): EventInfo | undefined {
    const { kind, hostId, serviceId } = event;
    return unmatched
      .filter((old) => old.kind === kind && old.hostId === hostId && old.serviceId === serviceId)
      .filter((old) => apartMs(old, event) < SAME_MS)
      .sort((a, b) => apartMs(a, event) - apartMs(b, event))[0];
  }

  function add(line: EventInfo | EventGap): void {
    if (isGap(line)) {
      for (const { host } of line.silent) silent.add(host);
      return;
    }
    for (const host of line.seenBy) silent.delete(host);
    if (line.kind === 'host.back') silent.delete(line.host ?? '');
    const same = known.get(line.id) ?? twinOf(line);
    if (same) unmatched = unmatched.filter(({ id }) => id !== same.id);
    // Only one host knows who asked, so the longer text is the better one.
    if (!same || line.text.length > same.text.length)
      known.set((same ?? line).id, { ...line, id: (same ?? line).id });
    if (known.size > 2 * MAX_EVENTS) take();
  }

  function take(): BufferedEvents {
    const events = [...known.values()].sort((a, b) => (a.at === b.at ? 0 : a.at < b.at ? -1 : 1));
    if (events.length > MAX_EVENTS) {
      events.splice(0, events.length - MAX_EVENTS);
      known = new Map(events.map((event) => [event.id, event]));
      isCut = true;
    }
    return { events, isCut, silent: [...silent] };
  }

  /** Says that the events are read again from the beginning. */
  function reopen(): void {
    unmatched = [...known.values()].filter(({ kind }) => TOLD_BY_MANY.test(kind));
    silent.clear();
  }

  return { add, reopen, take };
}
