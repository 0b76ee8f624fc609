/** Counts tasks that failed on this host and were started again, by service, since this process started. */

import { hlcWall } from '../../../protocol/base/time.ts';
import type { MeshEvent } from '../../../protocol/membership/verdict/mesh-event.ts';
import type { EventRing } from '../../loop/events.ts';

/** One count for each event ring: a host that leaves its mesh and joins one again gets a new ring. */
const counts = new WeakMap<EventRing, Map<string, number>>();

export function restartsOf(events: EventRing): ReadonlyMap<string, number> {
  const known = counts.get(events);
  if (known) return known;
  const count = new Map<string, number>();
  const add = ({ kind, service }: MeshEvent): void => {
    if (kind === 'task.failed' && service !== null) count.set(service, (count.get(service) ?? 0) + 1);
  };
  const start = Date.now() - process.uptime() * 1000;
  // The ring also contains events of earlier agents on this host.
  for (const event of events.since(0)) if (hlcWall(event.stamp) >= start) add(event);
  events.onAdded(add);
  counts.set(events, count);
  return count;
}
