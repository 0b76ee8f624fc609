/**
 * Probes the front pages of one container after each change of its stack, and from time to time (rule E24).
 */

import {
  type FrontPageProbes,
  type FrontPageResponse,
  isFrontPageServed,
  isFrontPageWorking,
  isSamePageResponse,
  NO_HTTP_STATUS,
} from '../../../protocol/base/formats/probed.ts';
import type { Millis } from '../../../protocol/base/time.ts';
import type { FrontPageRequest } from '../../../protocol/views/queries/front-pages.ts';
import type { FrontPageProbePlan } from '../../../protocol/views/queries/probed.ts';
import { FRONT_PAGE_TIMEOUT_MS, judgeFrontPage, PORT_FRONT_PAGE_TIMEOUT_MS } from '../domains/front-page.ts';

/**
 * The first pauses after a change are short, since a gateway may reach the new version of its backend only
 * later.
 */
const FIRST_PAUSES_MS = [5_000, 15_000, 60_000];
const REST_MS = 300_000;
/** The pause after a failure grows by this much, since each request may add a stack trace to the logs. */
const FAILING_STEP_MS = 500;
const MAX_FAILING_PAUSE_MS = 30_000;
/** A rejection fails commands, so its end must be noticed soon. */
const MAX_REJECTED_PAUSE_MS = 5_000;
/** A page that waits for its database in vain fails late. No command waits for these later requests. */
const LATE_ANSWER_MS = 15_000;
/** A redirect loop or a rejection counts as a flaw after this many answers in a row. */
export const PAGE_FLAW_STREAK = 4;
/**
 * The answers in a row after which a server error counts as a flaw. A gateway answers 502 while its backend
 * starts, so 502 gets half a minute.
 */
const MIN_ERRORS: Record<number, number> = { 500: 2, 502: 11 };

export interface FrontPageWatch {
  /** the result that the container's claim publishes */
  probed: FrontPageProbes;
  /** the result of the task that this one replaces */
  inherited: FrontPageProbes | undefined;
  dueAt: Millis;
  isBusy?: boolean;
  /**
   * the probes since the plan's key changed: the number of rounds, and each page's last answer with how often
   * it came in a row
   */
  series?: { key: number; rounds: number; runs: { answer: FrontPageResponse; count: number }[] };
}

export async function probeFrontPagesIfDue(
  watch: FrontPageWatch,
  plan: FrontPageProbePlan | null,
  now: Millis,
  judge = judgeFrontPage,
): Promise<void> {
  if (!plan) {
    watch.dueAt = Number.POSITIVE_INFINITY;
    delete watch.series;
    return;
  }
  const { key, release } = plan;
  const series = watch.series?.key === key ? watch.series : { key, rounds: 0, runs: [] };
  if (watch.isBusy || (series.rounds > 0 && now < watch.dueAt)) return;
  watch.isBusy = true;
  watch.series = series;
  series.rounds += 1;
  const asked = plan.pages().map(async (page, at) => {
    const before = baselineOf(watch, plan, page);
    const hasWorked = before !== undefined && isFrontPageWorking(before) && !plan.isRollback;
    const firstMs = page.route ? FRONT_PAGE_TIMEOUT_MS : PORT_FRONT_PAGE_TIMEOUT_MS;
    const ms = watch.probed.key === key ? LATE_ANSWER_MS : firstMs;
    const answer = await judge(`${plan.address}:${page.port}`, page, hasWorked, ms);
    const run = series.runs[at];
    const count = run && isSamePageResponse(run.answer, answer) ? run.count + 1 : 1;
    series.runs[at] = { answer, count };
    const known = watch.probed.pages.find(({ url }) => url === page.url)?.answer;
    const lasting = lastingAnswer(answer, count, known);
    return {
      result: {
        url: page.url,
        answer: known && isSamePageResponse(known, lasting) ? known : lasting,
        before,
      },
      isInDoubt: !lasting.flaw && (answer.flaw !== undefined || answer.status === 500),
      pauseMs: pauseAfter(answer.flaw ? answer : lasting, count),
    };
  });
  const found = await Promise.all(asked);
  // A command waits for the first result, so hold the result back while the next seconds may confirm a flaw.
  if (series.rounds >= 2 * PAGE_FLAW_STREAK || !found.some(({ isInDoubt }) => isInDoubt))
    watch.probed = { release, key, pages: found.map(({ result }) => result) };
  watch.dueAt = now + Math.min(...found.map(({ pauseMs }) => pauseMs));
  watch.isBusy = false;
}

/** Returns the page's answer under the last earlier release that served it. */
function baselineOf(
  { probed, inherited }: FrontPageWatch,
  { release }: FrontPageProbePlan,
  page: FrontPageRequest,
): FrontPageResponse | undefined {
  const last = probed.release === '' ? inherited : probed;
  const found = last?.pages.find(({ url }) => url === page.url);
  return found && last?.release !== release && isFrontPageServed(found.answer) ? found.answer : found?.before;
}

/** A flaw counts once it repeats. Silence and status 503 neither begin nor end a server error. */
function lastingAnswer(
  answer: FrontPageResponse,
  count: number,
  known: FrontPageResponse | undefined,
): FrontPageResponse {
  if (answer.flaw) return count >= PAGE_FLAW_STREAK ? answer : { ...answer, flaw: undefined };
  if (count >= (MIN_ERRORS[answer.status] ?? Number.POSITIVE_INFINITY))
    return { ...answer, flaw: 'server-error' };
  return known?.flaw === 'server-error' && !isFrontPageServed(answer) ? known : answer;
}

function pauseAfter(answer: FrontPageResponse, count: number): Millis {
  if (isFrontPageServed(answer) || answer.status === NO_HTTP_STATUS)
    return FIRST_PAUSES_MS[count - 1] ?? REST_MS;
  return Math.min(
    count * FAILING_STEP_MS,
    answer.status < 500 ? MAX_REJECTED_PAUSE_MS : MAX_FAILING_PAUSE_MS,
  );
}
