/**
 * Makes events. No decision reads an event, and gossip carries none: each host keeps its own
 * (agent/loop/events.ts), and a reader gathers them from all live hosts.
 */

import { EVENT_KINDS, type EventKind, type EventSubject } from '../../base/event-kinds.ts';
import type { HostId } from '../../base/identity.ts';
import { emit, type State } from '../../base/state.ts';
import { type Hlc, hlcWall, nextHlc } from '../../base/time.ts';
import { agreedWall } from './clocks.ts';
import { isBeyondClockSkew } from './past.ts';
import { hostName } from './view.ts';

/** One event as it is stored and sent. Fields without a value are null, so the keys are always the same. */
export interface MeshEvent extends EventSubject {
  /** the same on every host for events read from the same rows; otherwise unique */
  id: string;
  /**
   * merges reports of several hosts about the same incident within seconds; null: only one host reports it
   */
  topic: string | null;
  /** orders the events of all hosts: never before an operator's change that its host had seen */
  stamp: Hlc;
  /** an EventKind of this version or of a later one */
  kind: string;
  hostId: HostId | null;
  serviceId: string | null;
  /** host where an operator asked for it */
  by: string | null;
  /** name that the operator's client gave; usually known only on the host `by` */
  caller: string | null;
  /** the user that the agent of `by` has checked */
  user: string | null;
  /** the reason, in words */
  cause: string | null;
  /** the whole event in one line */
  text: string;
}

export interface EventDraft extends Partial<Omit<EventSubject, 'host'>> {
  kind: EventKind;
  /** the host that it happened to; absent: this host; null: no particular one */
  host?: HostId | null;
  serviceId?: string | null;
  /** `detail` in words, for the sentence */
  change?: string;
  by?: HostId | null;
  /** absent: the caller of this step's command, if `by` is this host */
  caller?: string | undefined;
  user?: string | undefined;
  cause?: string | null;
  topic?: string | null;
  /** id and stamp for events from rows that all hosts read: the same everywhere */
  shared?: { id: string; stamp: Hlc };
}

/** Emits an event. It leaves after the step's rows are on disk. */
export function emitEvent(state: State, happening: EventDraft): void {
  const {
    kind,
    shared,
    host = state.self,
    by = null,
    caller = (by === state.self && state.out.caller) || null,
    user = (by === state.self && state.out.user) || null,
    cause = null,
    serviceId = null,
    topic = null,
  } = happening;
  const subject: EventSubject = {
    host: host === null ? null : hostName(state, host),
    task: happening.task ?? null,
    service: happening.service ?? null,
    from: happening.from ?? null,
    detail: happening.detail ?? null,
  };
  const stamp = shared && !isAhead(state, shared.stamp) ? shared.stamp : nextStamp(state);
  const who = by === null ? null : hostName(state, by);
  const words = EVENT_KINDS[kind].words({ ...subject, detail: happening.change ?? subject.detail });
  const why = words.endsWith('.') ? ` (${cause})` : `: ${cause}`;
  // Readers keep the longer text when two hosts report one event, so the caller's name is appended to the
  // text.
  const operator = `an operator on ${who}${caller === null ? '' : ` (${caller})`}`;
  const asked = who === null ? '' : `, by ${user === null ? operator : `the user ${user} through ${who}`}`;
  const text = `${words}${cause ? why : ''}${asked}`;
  const id = shared?.id ?? `${state.self}/${stamp}`;
  emit(state, {
    kind: 'event',
    event: {
      ...subject,
      id,
      topic,
      stamp,
      kind,
      hostId: host,
      serviceId,
      by: who,
      caller,
      user,
      cause,
      text,
    },
  });
}

/** People read the stamp of an event as its time, so it follows clocks that were set back (rule R19). */
const isAhead = (state: State, stamp: Hlc): boolean =>
  isBeyondClockSkew(state, hlcWall(stamp)) && isBeyondClockSkew(state, hlcWall(stamp), agreedWall(state));

/** Returns a stamp from a separate clock, so that events do not change the stamps of operators' writes. */
function nextStamp(state: State): Hlc {
  const earlier = [state.lastEvent, state.meta.hlc].filter((stamp) => !isAhead(state, stamp));
  state.lastEvent = nextHlc(Math.max(0, ...earlier), state.wall);
  return state.lastEvent;
}
