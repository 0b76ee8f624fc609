/** Counts the requests in the log of this host's proxy, and tells the core once a second (rule E11). */

import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { integer, list, object, text } from '../../../protocol/base/wire/shape.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { emptyRequestShape, queryCall } from '../../between/calls/question.ts';
import type { Loop } from '../../loop/loop.ts';
import { createStatusTally } from './answers.ts';
import { createLogTail } from './proxy/log-tail.ts';
import { createLogLineWeigher, createOutageDetector, requestAgeMs } from './proxy/sampling.ts';

/** `ms`: the sum of the times until each answer began */
export interface RequestTotals {
  domain: string;
  all: number;
  failed: number;
  ms: number;
}

export interface RequestCounter {
  /** since the agent has started */
  totals(): RequestTotals[];
  lastMinute(): RequestTotals[];
  close(): void;
}

const MAX_DOMAINS = 1_000;
const MINUTE_MS = 60_000;
/** Caddy logs one of these when the visitor has left before the answer began. */
const ABANDONED = [0, 499];
/**
 * A visitor who leaves sooner has more likely followed another link. A client's timeout of 5 s begins before
 * the proxy's count.
 */
const HUNG_SECONDS = 4;

export function addRequestTotals(
  sums: Map<string, RequestTotals>,
  { domain, all, failed, ms }: RequestTotals,
): void {
  const sum = sums.get(domain) ?? { domain, all: 0, failed: 0, ms: 0 };
  sums.set(domain, { domain, all: sum.all + all, failed: sum.failed + failed, ms: sum.ms + ms });
}

/** `isServing`: false while this host has no domains, so that it reads nothing. */
export function openRequestCounter(
  path: string,
  post: Loop['post'],
  isServing: () => boolean,
): RequestCounter {
  const totals = new Map<string, RequestTotals>();
  /**
   * The core tests for significance, so it gets the lines of a fair sample and of outages, and no estimates.
   */
  const answers = createStatusTally();
  const estimates = new Map<string, RequestTotals>();
  let recent: (RequestTotals & { at: number })[] = [];
  let isBusy = false;
  const weigh = createLogLineWeigher();
  const findOutage = createOutageDetector();

  const tail = createLogTail(path, (line, isOld) => {
    const fields = Object(tryOr(null, () => JSON.parse(line)));
    const {
      domain,
      method = 'GET',
      path: asked,
      status,
      waited,
      duration,
      size,
      location,
      upstream,
    } = fields;
    const { weight, isFair } = weigh(fields);
    if (typeof domain !== 'string' || typeof status !== 'number') return;
    const isOfTask = typeof waited === 'number';
    const hasHung = !isOfTask && ABANDONED.includes(status) && duration >= HUNG_SECONDS;
    const answer = {
      domain,
      method: String(method),
      path: String(asked),
      status,
      waited: isOfTask ? waited : null,
      hasHung,
      size: typeof size === 'number' ? size : undefined,
      location: typeof location === 'string' ? location : undefined,
      origin: typeof upstream === 'string' ? { upstream, ageMs: requestAgeMs(fields) } : undefined,
    };
    const isOutage = findOutage(domain, status, weight);
    if ((isFair || isOutage) && !isOld) answers.count(answer, performance.now());
    else answers.learn(answer);
    if (isOld) return;
    const isFailure = status >= 500 || hasHung;
    const ms = isOfTask ? waited : Number(duration) * 1_000 || 0;
    addRequestTotals(estimates, { domain, all: weight, failed: isFailure ? weight : 0, ms: ms * weight });
  });

  async function tell(): Promise<void> {
    if (isBusy || !isServing()) return;
    isBusy = true;
    // A log that cannot be read leaves a gap, and must not stop the agent.
    await tail.read().catch(() => undefined);
    isBusy = false;
    if (estimates.size === 0) return;
    const news = [...estimates.values()];
    recent = [...lately(), ...news.map((one) => ({ ...one, at: performance.now() }))];
    for (const one of news) addRequestTotals(totals, one);
    post({ kind: 'requests', counts: answers.take(), answers: answers.takeAnswers() });
    estimates.clear();
  }

  const lately = () => recent.filter(({ at }) => performance.now() - at < MINUTE_MS);
  const stop = everySeconds(1, () => void tell());
  return {
    totals: () => [...totals.values()],
    lastMinute() {
      const sums = new Map<string, RequestTotals>();
      for (const one of lately()) addRequestTotals(sums, one);
      return [...sums.values()].map((one) => ({ ...one, ms: Math.round(one.ms) }));
    },
    close() {
      stop();
      void tail.close().catch(() => undefined);
    },
  };
}

/** The call `requests`: those of the last minute at another host's proxy. */
export const requestTotalsCall = queryCall({
  call: 'requests',
  wanted: emptyRequestShape,
  key: 'domains',
  answer: list(object({ domain: text(253), all: integer(), failed: integer(), ms: integer() }), MAX_DOMAINS),
  here: async ({ domains }: { domains: { requests: RequestCounter } }) =>
    domains.requests.lastMinute().slice(0, MAX_DOMAINS),
});
