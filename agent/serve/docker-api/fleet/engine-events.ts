/**
 * Follows the events of all engines. Hosts that join or return are followed from where their events broke
 * off.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { Caller } from '../../../../protocol/base/contract/rights.ts';
import { isLabelOfShoal, isPrivateLabel } from '../../../../protocol/base/formats/values.ts';
import { settledWithin } from '../../../base/waiting.ts';
import { lineSplitter } from '../../../drivers/engine/lines.ts';
import { openEngineResponse } from '../engine.ts';
import type { DockerRequest } from '../handler.ts';
import { hostEngineWarnings } from './ask.ts';
import { type HostEngine, visibleEngines } from './engines.ts';

const AGAIN_MS = 1_000;
/** Extra time for engines to end their streams, since each compares `until` with its own clock. */
export const EVENTS_END_GRACE_MS = 10_000;
/** An event contains all labels of its container. */
const MAX_EVENT_BYTES = 1024 * 1024;

export interface EngineEventListener {
  /** `line` is the event as JSON */
  event(line: string, timeNano: number): Promise<void>;
  /** called once each time that the events of a host break off */
  missing(host: HostEngine, warning: string): Promise<void>;
}

interface Follower {
  query: URLSearchParams;
  /** null: no stream is open or being opened */
  running: Promise<void> | null;
  isMissing: boolean;
}

/** Resolves when the client is gone, or after `untilMs` when the engines have ended their answers. */
export async function followEngineEvents(
  request: DockerRequest,
  untilMs: number,
  listener: EngineEventListener,
): Promise<void> {
  const followers = new Map<string, Follower>();
  do {
    for (const host of visibleEngines(request)) {
      const key = host.dial === request.engine ? 'own' : host.id;
      const follower = followers.get(key) ?? {
        query: new URLSearchParams(request.query),
        running: null,
        isMissing: false,
      };
      followers.set(key, follower);
      follower.running ??= follow(request, host, follower, listener).finally(() => {
        follower.running = null;
      });
    }
    await sleep(Math.max(0, Math.min(AGAIN_MS, untilMs - Date.now())));
  } while (!request.gone.aborted && Date.now() < untilMs);
  const ended = Promise.all([...followers.values()].map(({ running }) => running));
  // A client that reads slowly still gets all events.
  do await settledWithin(ended, EVENTS_END_GRACE_MS);
  while (request.response.writableNeedDrain && [...followers.values()].some(({ running }) => running));
}

async function follow(
  request: DockerRequest,
  host: HostEngine,
  follower: Follower,
  listener: EngineEventListener,
): Promise<void> {
  // Give each attempt its own signal. Otherwise the listeners of all attempts would pile up on the request's
  // signal.
  const over = new AbortController();
  const gone = AbortSignal.any([request.gone, over.signal]);
  try {
    const answer = await openEngineResponse(
      { ...request, engine: host.dial, gone },
      `/events?${follower.query}`,
    );
    follower.isMissing = false;
    const lines = lineSplitter(MAX_EVENT_BYTES);
    for await (const chunk of answer)
      for (const { line: given } of lines.push(chunk)) {
        const { line, nanos } = withHost(given, host, request.caller);
        follower.query.set('since', String(nanos + 1n).replace(/\d{9}$/, '.$&'));
        await listener.event(line, Number(nanos));
      }
  } catch (error) {
    if (follower.isMissing) return;
    follower.isMissing = true;
    for (const warning of hostEngineWarnings(host, error)) await listener.missing(host, warning);
  } finally {
    over.abort();
  }
}

const eventForm = z.looseObject({
  Actor: z.looseObject({ Attributes: z.record(z.string(), z.string()).nullish() }),
});

/** An action such as `exec_start: COMMAND` quotes a command or a health check (rule A3). */
function forReader(key: string, value: unknown): unknown {
  if (key === 'Action' || key === 'status') return String(value).replace(/^(exec_\w+): .*/s, '$1');
  return isLabelOfShoal(key) && isPrivateLabel(key, value) ? undefined : value;
}

/**
 * Adds the host's name to an event. The time is copied as text, since a number would lose its last digits.
 */
function withHost(given: string, { name }: HostEngine, { right }: Caller): { line: string; nanos: bigint } {
  const nanos = BigInt(/"timeNano":(\d{1,20})/.exec(given)?.[1] ?? 0);
  const { timeNano, ...event } = eventForm.parse(
    JSON.parse(given, right === 'admin' ? undefined : forReader),
  );
  event.Actor.Attributes = { ...event.Actor.Attributes, 'node.name': name };
  return { line: `${JSON.stringify(event).slice(0, -1)},"timeNano":${nanos}}`, nanos };
}
