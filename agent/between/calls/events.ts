/** The call `events`: the events that another host has recorded. */

import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { flag, integer, object } from '../../../protocol/base/wire/shape.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { type EventRing, parseMeshEvent } from '../../loop/events.ts';
import { acceptCall, beginCall, type CalledHost } from './opening.ts';

const eventsRequest = object({ follow: flag, sinceMs: integer() });
export type MeshEventsRequest = ReturnType<typeof eventsRequest>;

/** A reader this far behind is disconnected. It then asks again from its last event. */
const MAX_BEHIND = 10_000;

export async function serveMeshEvents(ring: EventRing, request: unknown, stream: CallStream): Promise<void> {
  const query = eventsRequest(request, 'request');
  await acceptCall(stream);
  for await (const event of followEventRing(ring, query, stream.closed)) await stream.write(encode(event));
  await stream.end();
}

/** Yields the recorded events, then, with `follow`, each new event until the signal aborts. */
export async function* followEventRing(
  ring: EventRing,
  { follow, sinceMs }: MeshEventsRequest,
  signal: AbortSignal,
): AsyncIterable<MeshEvent> {
  const fresh: MeshEvent[] = [];
  let wake = (): void => undefined;
  const stop = ring.onAdded((event) => {
    fresh.push(event);
    wake();
  });
  signal.addEventListener('abort', () => wake(), { once: true });
  try {
    yield* ring.since(sinceMs);
    while (follow && !signal.aborted) {
      if (fresh.length > MAX_BEHIND) throw new Error('the client is reading the events too slowly');
      const next = fresh.shift();
      if (next) yield next;
      else
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    }
  } finally {
    stop();
  }
}

/** Throws CallRefused, or one line when the stream breaks. */
export async function* remoteMeshEvents(
  stream: CallStream,
  request: MeshEventsRequest,
  peer: CalledHost,
): AsyncIterable<MeshEvent> {
  await beginCall(stream, 'events', request, peer);
  for (let bytes = await stream.read(); bytes; bytes = await stream.read())
    yield parseMeshEvent(decode(bytes));
}
