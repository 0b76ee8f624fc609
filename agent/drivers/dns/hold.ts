/**
 * Delays the queries that a new agent cannot answer yet, for containers that have no other agent to ask
 * (rule N13).
 */
import { RCODE } from '../../../protocol/network/dns/wire.ts';
import type { DnsResponder } from './respond.ts';

export const QUERY_HOLD_SECONDS = 10;
const MAX_HELD = 1_000;

/**
 * Delays these clients' queries that would get SERVFAIL, and answers them at `release` or after a timeout.
 */
export function holdDnsQueries(
  clients: readonly string[],
  answer: DnsResponder,
): { respond: DnsResponder; release(): void } {
  const waiting = new Set(clients);
  const held: (() => void)[] = [];
  const release = (): void => {
    waiting.clear();
    for (const again of held.splice(0)) again();
  };
  setTimeout(release, QUERY_HOLD_SECONDS * 1_000).unref();
  const respond: DnsResponder = (packet, transport, client, send) => {
    if (waiting.size === 0 || !waiting.has(client)) return answer(packet, transport, client, send);
    const question = Buffer.from(packet);
    answer(packet, transport, client, (reply) => {
      const hasFailed = ((reply[3] ?? 0) & 15) === RCODE.SERVFAIL;
      if (!hasFailed || waiting.size === 0 || held.length >= MAX_HELD) return send(reply);
      held.push(() => answer(question, transport, client, send));
      return false;
    });
  };
  return { respond, release };
}
