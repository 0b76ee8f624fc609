/** Looks up a container's short name both unchanged and with the host's search domains (rule N10). */
import { setTimeout as sleep } from 'node:timers/promises';
import { cnameReply, type SearchDomainPlan } from '../../../protocol/network/dns/search.ts';
import { MAX_DNS_TCP_BYTES, RCODE, setRcode } from '../../../protocol/network/dns/wire.ts';
import { rcodeOf } from './exchange.ts';

/** After this time a short name counts as unknown. It is long enough to repeat one lost packet. */
const SEARCH_MS = 2_000;

/**
 * Forwards one query. `refusal` is the prepared negative reply, which is returned if there is no resolver to
 * ask.
 */
export type ForwardQuery = (refusal: Uint8Array, isOfSite: boolean, limit: number) => Promise<Uint8Array>;

/**
 * Chooses the reply. A failing resolver never makes it SERVFAIL: musl would then wait for 5 s, and the name
 * is most often a service that is not deployed.
 */
export async function trySearchDomains(
  { isSingleLabel, names }: SearchDomainPlan,
  refusal: Uint8Array,
  limit: number,
  forward: ForwardQuery,
): Promise<Uint8Array> {
  const asItStands = forward(refusal, isSingleLabel, limit);
  const missing = isSingleLabel ? refusal : await asItStands;
  if (rcodeOf(missing) !== RCODE.NXDOMAIN) return missing;
  const timeout = sleep(SEARCH_MS, undefined, { ref: false });
  const inTime = (reply: Promise<Uint8Array>) => Promise.race([reply, timeout]);
  const replies = names.map((one) => inTime(forward(one.refusal, one.isOfSite, MAX_DNS_TCP_BYTES)));
  let exists = false;
  for (const [at, completed] of names.entries()) {
    const reply = await replies[at];
    const alias = reply && cnameReply(completed, reply, refusal, limit);
    if (alias) return alias;
    exists ||= reply !== undefined && rcodeOf(reply) === RCODE.NOERROR;
  }
  const plain = await inTime(asItStands);
  if (plain && rcodeOf(plain) === RCODE.NOERROR) return plain;
  // A name without an IPv6 address exists all the same. After "no such name", musl would drop its IPv4
  // address too.
  return exists ? withRcode(refusal, RCODE.NOERROR) : missing;
}

function withRcode(refusal: Uint8Array, rcode: number): Uint8Array {
  const reply = new Uint8Array(refusal);
  setRcode(reply, rcode);
  return reply;
}
