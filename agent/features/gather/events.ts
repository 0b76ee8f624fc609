/** Gathers the events of all hosts in order, each once, and names the hosts that did not answer. */

import type { EventGap, EventInfo } from '../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { hlcWall } from '../../../protocol/base/time.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import { hostName, hostState } from '../../../protocol/membership/verdict/view.ts';
import { isOperator } from '../../../protocol/model/objects/readers.ts';
import { errorText } from '../../base/system/error-text.ts';
import { delay } from '../../base/waiting.ts';
import { type AskContext, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { followEventRing, remoteMeshEvents } from '../../between/calls/events.ts';
import { calledHostOf, isHostExpectedUp, openCallTo } from '../../between/calls/reach.ts';
import type { EventRing } from '../../loop/events.ts';
import { createEventMerger, type EventMerger } from './event-merger.ts';

export interface EventsContext extends AskContext {
  events: EventRing;
}

export interface EventQuery {
  follow: boolean;
  sinceMs: number;
  untilMs: number;
  matches(event: MeshEvent): boolean;
}

/** Timeout for a host's events when not following. */
const GATHER_MS = 3_000;
/**
 * While following, an event is delayed this long, so that older events of other hosts can be sorted before
 * it.
 */
const MERGE_DELAY_MS = 300;
const AGAIN_MS = 1_000;

interface Gathering {
  member: EventsContext;
  query: EventQuery;
  signal: AbortSignal;
  story: EventMerger;
  /** hosts that did not answer, with the reason; while following, only those not reported yet */
  silent: Map<string, string>;
}

/** Writes the events in order. While following, it runs until the signal aborts. */
export async function gatherMeshEvents(
  member: EventsContext,
  query: EventQuery,
  signal: AbortSignal,
  write: (line: EventInfo | EventGap) => Promise<void>,
): Promise<void> {
  const gathering: Gathering = { member, query, signal, story: createEventMerger(), silent: new Map() };
  if (query.follow) return follow(gathering, write);
  const late = AbortSignal.any([signal, AbortSignal.timeout(GATHER_MS)]);
  const sources = hostsNotLeft(member).map((host) => askOnce(gathering, host, late));
  await Promise.all(sources);
  for (const event of gathering.story.take()) await write(event);
  const gap = gapOf(gathering.silent);
  if (gap) await write(gap);
}

async function askOnce(gathering: Gathering, host: HostId, signal: AbortSignal): Promise<void> {
  const { member, silent, query } = gathering;
  const { name } = calledHostOf(member, host);
  const state = member.loop.read((core) => hostState(core, host));
  if (state === 'failed') return void silent.set(name, 'it has failed');
  try {
    await read(gathering, host, query.sinceMs, signal);
    if (signal.aborted) throw new Error(`no answer within ${GATHER_MS / 1000} s`);
  } catch (error) {
    silent.set(name, errorText(error));
  }
}

/** Reads a host's events into the merged list. */
async function read(
  { member, query, story }: Gathering,
  host: HostId,
  sinceMs: number,
  signal: AbortSignal,
  told: (event: MeshEvent) => void = () => undefined,
): Promise<void> {
  const request = { follow: query.follow, sinceMs };
  const { name } = calledHostOf(member, host);
  const isSelf = host === member.identity.host;
  const source = isSelf
    ? followEventRing(member.events, request, signal)
    : remoteMeshEvents(await openCallTo(member, host, signal), request, calledHostOf(member, host));
  for await (const event of source) {
    told(event);
    // Skip a worker's events that name a user, since workers do not authenticate users.
    if (event.user !== null && !member.loop.read((state) => isOperator(state, host))) continue;
    if (query.matches(event) && hlcWall(event.stamp) <= query.untilMs) story.add(event, name);
  }
}

async function follow(
  gathering: Gathering,
  write: (line: EventInfo | EventGap) => Promise<void>,
): Promise<void> {
  const { member, signal, story, silent } = gathering;
  const followed = new Set<HostId>();
  while (!signal.aborted) {
    for (const host of hostsNotLeft(member)) {
      if (followed.has(host)) continue;
      followed.add(host);
      void followOne(gathering, host);
    }
    await delay(MERGE_DELAY_MS, signal);
    for (const event of story.take(MERGE_DELAY_MS)) await write(event);
    const gap = gapOf(silent);
    if (gap) await write(gap);
    silent.clear();
  }
}

/**
 * Follows one host's events, and opens the stream again from the last event after it broke. Each outage is
 * reported once.
 */
async function followOne(gathering: Gathering, host: HostId): Promise<void> {
  const { member, query, signal, silent } = gathering;
  let fromMs = query.sinceMs;
  let isSaid = false;
  while (!signal.aborted) {
    const wait = host !== member.identity.host && !isHostExpectedUp(member, host);
    try {
      if (wait) throw new Error(`it is ${member.loop.read((state) => hostState(state, host))}`);
      await read(gathering, host, fromMs, signal, (event) => {
        fromMs = Math.max(fromMs, hlcWall(event.stamp));
        isSaid = false;
      });
    } catch (error) {
      const why = errorText(error);
      const name = member.loop.read((state) => hostName(state, host));
      if (!isSaid && !signal.aborted) silent.set(name, why);
      isSaid = true;
    }
    await delay(AGAIN_MS, signal);
  }
}

function gapOf(silent: ReadonlyMap<string, string>): EventGap | null {
  if (silent.size === 0) return null;
  const hosts = [...silent].sort(([a], [b]) => (a < b ? -1 : 1)).map(([host, reason]) => ({ host, reason }));
  const names = hosts.map(({ host, reason }) => `${host} (${reason})`).join(', ');
  return {
    kind: 'gap',
    silent: hosts,
    text: `cannot get events from ${names}, so events that were recorded only there are missing`,
  };
}
