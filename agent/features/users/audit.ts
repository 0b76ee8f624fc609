/**
 * Logs the events of users, and has two other operator hosts keep them, so that they outlive this host
 * (rule A6).
 */

import type { State } from '../../../protocol/base/state.ts';
import { list, object } from '../../../protocol/base/wire/shape.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import { hostName, liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { isOperator } from '../../../protocol/model/objects/readers.ts';
import type { Log } from '../../base/system/log.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import { commandCall } from '../../between/calls/order.ts';
import { type EventRing, parseMeshEvent } from '../../loop/events.ts';

type Parts = AskContext & { events: EventRing };

const COPIES = 2;
const MAX_AT_ONCE = 100;

export const storeAuditEventsCall = commandCall(
  'keepEvents',
  object({ events: list(parseMeshEvent, MAX_AT_ONCE) }),
  async ({ events: ring }: Parts, { events }) => {
    for (const event of events) ring.add(event);
  },
);

const keepersOf = (state: State) =>
  liveHosts(state).filter((host) => host !== state.self && isOperator(state, host));

/** Returns the function that ends it. */
export function replicateAuditLog(member: Parts, log: Log): () => void {
  const unsent: MeshEvent[] = [];
  const send = async (): Promise<void> => {
    const events = unsent.splice(0, MAX_AT_ONCE);
    if (unsent.length > 0) void send();
    let copies = 0;
    for (const host of member.loop.read(keepersOf))
      if (copies < COPIES)
        copies += await storeAuditEventsCall.give(member, host, { events }, 'events').then(
          () => 1,
          () => 0,
        );
  };
  return member.events.onAdded((event) => {
    if (event.user === null || event.by !== member.loop.read((state) => hostName(state, state.self))) return;
    log('info', event.text, { user: event.user, event: event.kind });
    if (unsent.push(event) === 1) setImmediate(send);
  });
}
