/** Answers names outside the mesh from the cache, else from the upstreams. Equal questions are asked once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { lowerCase } from '../../../protocol/network/dns/name.ts';
import {
  EXTENDED_DNS_ERROR,
  questionEndOffset,
  servfailReply,
  type UpstreamAnswer,
  upstreamReply,
} from '../../../protocol/network/dns/upstream-answer.ts';
import { DNS_FLAG, DNS_HEADER_BYTES, readEdns } from '../../../protocol/network/dns/wire.ts';
import { askDnsUpstreams, type DnsQuestion, isConclusiveDnsAnswer, isDnsUpstreamAlive } from './ask.ts';
import { createDnsCache } from './cache.ts';
import type { DnsAddress } from './messages.ts';

/**
 * Limits on outstanding queries, in total and for one client, so that no client can block the other clients.
 */
const MAX_OUTSTANDING = 512;
const MAX_OUTSTANDING_PER_CLIENT = 128;
const DNS_PORT = 53;
/** Timeout for a fresh answer before a stale answer is served. Resolvers give up after 5 s (RFC 8767 5). */
const TIMEOUT_MS = 1_800;
/** Time until a question that no upstream answered is asked again (RFC 9520). */
const FAILURE_MS = 1_000;

export interface DnsForwarder {
  /** true if there are upstreams */
  available(): boolean;
  /**
   * Resolves to the reply for the client, or to SERVFAIL. Never rejects. `refusal` is the reply that `answer`
   * prepared, `limit` is the client's size limit in bytes, and `resolvers` replace the upstreams.
   */
  forward(
    refusal: Uint8Array,
    client: string,
    limit: number,
    resolvers?: readonly string[],
  ): Promise<Uint8Array>;
}

interface Flight {
  sinceMs: number;
  finding: Promise<UpstreamAnswer | undefined>;
}

export function createDnsForwarder(
  upstreams: () => DnsAddress[],
  nowMs: () => number = () => performance.now(),
): DnsForwarder {
  const cache = createDnsCache(nowMs);
  const flights = new Map<string, Flight>();
  const silences = trackSilentUpstreams(isDnsUpstreamAlive, nowMs);
  const waiting = createShares(MAX_OUTSTANDING_PER_CLIENT);

  function take(key: string, asked: DnsQuestion, from: DnsAddress[]): Flight | undefined {
    const known = flights.get(key);
    if (known !== undefined || flights.size >= MAX_OUTSTANDING) return known;
    const finding = askDnsUpstreams(asked, silences.order(from), silences.note);
    const flight = { sinceMs: nowMs(), finding };
    flights.set(key, flight);
    void finding.then((found) => {
      if (found === undefined) return setTimeout(() => flights.delete(key), FAILURE_MS).unref();
      if (isConclusiveDnsAnswer(found)) cache.keep(key, found);
      return flights.delete(key);
    });
    return flight;
  }

  return {
    available: () => upstreams().length > 0,
    async forward(refusal, client, limit, resolvers) {
      const asked = askedBy(refusal);
      const from = resolvers?.map((address) => ({ address, port: DNS_PORT })) ?? upstreams();
      const key = keyOf(asked, from);
      const kept = cache.find(key);
      const old = kept && upstreamReply(kept.finding, refusal, kept.ageSeconds, limit);
      if (old !== undefined && kept?.isFresh) return old;
      if (!waiting.add(client)) return old ?? servfailReply(refusal, EXTENDED_DNS_ERROR.other);
      try {
        const flight = take(key, asked, from);
        if (flight === undefined) return old ?? servfailReply(refusal, EXTENDED_DNS_ERROR.other);
        const timeoutMs = Math.max(0, flight.sinceMs + TIMEOUT_MS - nowMs());
        const found = await (old === undefined
          ? flight.finding
          : Promise.race([flight.finding, sleep(timeoutMs, undefined, { ref: false })]));
        if (old !== undefined && (found === undefined || !isConclusiveDnsAnswer(found))) return old;
        return found
          ? upstreamReply(found, refusal, 0, limit)
          : servfailReply(refusal, EXTENDED_DNS_ERROR.noReachableAuthority);
      } finally {
        waiting.remove(client);
      }
    },
  };
}

function askedBy(refusal: Uint8Array): DnsQuestion {
  const questionEnd = questionEndOffset(refusal);
  return {
    question: Buffer.from(refusal.subarray(DNS_HEADER_BYTES, questionEnd)),
    flags: DNS_FLAG.recursionDesired | (refusal[3]! & DNS_FLAG.checkingDisabled),
    dnssecOk: questionEnd < refusal.length && readEdns(refusal, questionEnd + 1)?.dnssecOk === true,
  };
}

/**
 * Makes the cache key. Only the name becomes lower case: type and class are numbers. The key includes the
 * upstreams, since a host may change networks.
 */
function keyOf({ question, flags, dnssecOk }: DnsQuestion, from: DnsAddress[]): string {
  const text = question.toString('latin1');
  const servers = from.map(({ address, port }) => `${address} ${port}`).join();
  return `${lowerCase(text.slice(0, -4))}${text.slice(-4)}${flags}${dnssecOk}${servers}`;
}

interface Shares {
  /** false when the client has reached its limit */
  add(client: string): boolean;
  remove(client: string): void;
}

function createShares(most: number): Shares {
  const counts = new Map<string, number>();
  return {
    add(client) {
      const count = counts.get(client) ?? 0;
      if (count >= most) return false;
      counts.set(client, count + 1);
      return true;
    },
    remove(client) {
      const count = counts.get(client) ?? 0;
      if (count <= 1) counts.delete(client);
      else counts.set(client, count - 1);
    },
  };
}

/** Time until a silent upstream is checked again, if there are questions at all. */
const AGAIN_MS = 3_000;

interface SilentUpstreams {
  /** Returns the upstreams with silent ones last, else in their order. */
  order(upstreams: readonly DnsAddress[]): DnsAddress[];
  /**
   * Records that an upstream did not answer. The queried name may be the cause, so a test query decides
   * whether the upstream is down.
   */
  note(upstream: DnsAddress): void;
}

/**
 * Remembers upstreams that do not answer, and asks them last. Otherwise a dead upstream would delay every
 * uncached name.
 */
function trackSilentUpstreams(
  answers: (upstream: DnsAddress) => Promise<boolean>,
  nowMs: () => number,
): SilentUpstreams {
  /** silent upstreams, with the time of their next check */
  const silent = new Map<string, number>();
  const keyOf = ({ address, port }: DnsAddress): string => `${address} ${port}`;
  const look = async (upstream: DnsAddress): Promise<void> => {
    const key = keyOf(upstream);
    silent.set(key, Number.POSITIVE_INFINITY);
    if (await answers(upstream)) silent.delete(key);
    else silent.set(key, nowMs() + AGAIN_MS);
  };
  return {
    order(upstreams) {
      for (const one of upstreams)
        if (nowMs() >= (silent.get(keyOf(one)) ?? Number.POSITIVE_INFINITY)) void look(one);
      const isSilent = (one: DnsAddress): number => Number(silent.has(keyOf(one)));
      return upstreams.toSorted((a, b) => isSilent(a) - isSilent(b));
    },
    note(upstream) {
      if (!silent.has(keyOf(upstream))) void look(upstream);
    },
  };
}
