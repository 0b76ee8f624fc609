/** Sends one query to the upstreams in turn, within a time limit. */

import { nsRecordType } from '../../../protocol/network/dns/types/ns.ts';
import { readUpstreamAnswer, type UpstreamAnswer } from '../../../protocol/network/dns/upstream-answer.ts';
import {
  CLASS_IN,
  DNS_HEADER_BYTES,
  OPT_BYTES,
  RCODE,
  writeOpt,
} from '../../../protocol/network/dns/wire.ts';
import { askDnsOverTcp, askDnsOverUdp, buildDnsQuery, isDnsTruncated, rcodeOf } from './exchange.ts';
import type { DnsAddress } from './messages.ts';

/** Timeouts for one upstream, and for all upstreams together. Resolvers in containers give up after 5 s. */
const ATTEMPT_MS = 2_000;
const TOTAL_MS = 3_800;
/** Attempts for one question. A single upstream is asked twice. */
const MAX_ATTEMPTS = 3;
const MIN_ATTEMPTS = 2;

/** A question for upstreams, with everything that the answer may depend on. */
export interface DnsQuestion {
  /** name, type and class as sent over the wire */
  question: Buffer;
  /** recursion desired, and checking disabled if the client validates signatures itself */
  flags: number;
  /** true: the client wants DNSSEC signatures */
  dnssecOk: boolean;
}

/**
 * True if the answer is about the name. SERVFAIL, NOTIMP and REFUSED are about the upstream, so another
 * upstream may succeed.
 */
export const isConclusiveDnsAnswer = ({ rcode }: UpstreamAnswer): boolean =>
  rcode !== RCODE.SERVFAIL && rcode !== RCODE.NOTIMP && rcode !== RCODE.REFUSED;

/**
 * A question that every resolver answers at once, if only by a refusal: the root's name server, without
 * recursion.
 */
const ROOT: DnsQuestion = {
  question: Buffer.from([0, 0, nsRecordType.code, 0, CLASS_IN]),
  flags: 0,
  dnssecOk: false,
};

/** True if the upstream answers anything at all. */
export const isDnsUpstreamAlive = async (upstream: DnsAddress): Promise<boolean> =>
  (await ask(ROOT, upstream, ATTEMPT_MS)) !== undefined;

/**
 * Asks the upstreams in turn. Undefined: none answered in time. With several upstreams, `unanswered` is
 * called for each that timed out.
 */
export async function askDnsUpstreams(
  asked: DnsQuestion,
  upstreams: DnsAddress[],
  unanswered: (upstream: DnsAddress) => void,
): Promise<UpstreamAnswer | undefined> {
  const endMs = performance.now() + TOTAL_MS;
  const attempts = Math.min(Math.max(upstreams.length, MIN_ATTEMPTS), MAX_ATTEMPTS);
  const timeoutMs = Math.min(ATTEMPT_MS, TOTAL_MS / attempts);
  let last: UpstreamAnswer | undefined;
  for (let i = 0; i < attempts && upstreams.length > 0; i++) {
    const upstream = upstreams[i % upstreams.length]!;
    const found = await ask(asked, upstream, Math.min(timeoutMs, endMs - performance.now()));
    if (found !== undefined && isConclusiveDnsAnswer(found)) return found;
    if (found === undefined && upstreams.length > 1) unanswered(upstream);
    last = found ?? last;
    // Asking a single upstream again helps when a packet was lost, but does not change its answer.
    if (found !== undefined && upstreams.length === 1) break;
  }
  return last;
}

/**
 * Asks one upstream. Servers without EDNS are asked again without it (RFC 6891 6.2.2), and truncated answers
 * are fetched over TCP.
 */
async function ask(
  asked: DnsQuestion,
  upstream: DnsAddress,
  timeoutMs: number,
): Promise<UpstreamAnswer | undefined> {
  const endMs = performance.now() + timeoutMs;
  const leftMs = (): number => Math.max(0, endMs - performance.now());
  const opt = new Uint8Array(OPT_BYTES);
  writeOpt(opt, 0, RCODE.NOERROR, asked.dnssecOk);
  let query = buildDnsQuery(asked.question, asked.flags, opt);
  let reply = await askDnsOverUdp(query, upstream, timeoutMs);
  if (reply !== undefined && rcodeOf(reply) === RCODE.FORMERR) {
    query = buildDnsQuery(asked.question, asked.flags, new Uint8Array(0));
    reply = await askDnsOverUdp(query, upstream, leftMs());
  }
  const read = (packet: Buffer) => readUpstreamAnswer(packet, DNS_HEADER_BYTES + asked.question.length);
  const found = reply && !isDnsTruncated(reply) ? read(reply) : undefined;
  if (reply === undefined || found !== undefined) return found;
  const whole = await askDnsOverTcp(query, upstream, leftMs());
  return whole && read(whole);
}
