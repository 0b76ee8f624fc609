/** The events of services, nodes, configs, secrets and networks, from all hosts. */
import { type SwarmEvent, swarmEvent } from '../../../../protocol/views/swarm/events.ts';
import { gatherMeshEvents } from '../../../features/gather/events.ts';
import type { DockerRequest } from '../handler.ts';

/** Timeout for a host's past events. */
const GATHER_MS = 1_500;

interface Span {
  /** default: now */
  sinceMs?: number | undefined;
  untilMs?: number | undefined;
  signal: AbortSignal;
}

/**
 * Writes events in order of time. Unless `untilMs` has passed already, it goes on until the signal aborts.
 */
export async function streamSwarmEvents(
  { host: { member } }: Pick<DockerRequest, 'host'>,
  { sinceMs = Date.now(), untilMs = Number.POSITIVE_INFINITY, signal }: Span,
  write: (event: SwarmEvent) => unknown,
): Promise<void> {
  if (!member) return;
  const follow = untilMs > Date.now();
  const query = { follow, sinceMs: Math.max(0, Math.floor(sinceMs)), untilMs, matches: () => true };
  await gatherMeshEvents(member, query, follow ? signal : AbortSignal.timeout(GATHER_MS), async (line) => {
    const event = 'id' in line && member.loop.read((state) => swarmEvent(state, line));
    if (event) await write(event);
  });
}
