/** Requests the front pages of all services, and remembers those that answer with status 500 or 502 (rule E24). */

import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { isJob, releaseOf, type Service } from '../../../model/services/read.ts';
import { MAX_VISIT_FAULTS, PAGES, SERVER_ERRORS, type VisitMemory } from '../../../network/domains/visits.ts';
import type { Subject } from '../../../rows/records/duty.ts';
import { answerText, type FrontPage, hasPages, pagesOf } from '../../../views/queries/front-pages.ts';
import type { Duty } from '../duty.ts';

/** The first pauses after a change are short, since a proxy may reach the new version of its backend only later. */
const FIRST_PAUSES_MS = [5_000, 15_000, 60_000];
const REST_MS = 300_000;
/** The pause after any 5xx grows by this much, since each request may add a stack trace to the logs. */
const FAILING_STEP_MS = 500;
const MAX_FAILING_PAUSE_MS = 30_000;
/** The answers in a row that make a fault. A proxy answers 502 while its backend starts, so that gets half a minute. */
const MIN_ANSWERS: Record<number, number> = { 500: 2, 502: 11 };

/** The requests to one service since the last change of its stack. */
interface Watch {
  key: string;
  dueAt: Millis;
  /** the last status, and how often in a row it has come */
  status: number | null;
  count: number;
}

interface Answer {
  page: FrontPage;
  status: number | null;
}

/** Returns a text that changes with the versions and the tasks of a stack, since a page also fails through its backends. */
function keyOf({ zone }: State, stack: readonly Service[]): string {
  const lasting = stack.filter(({ spec }) => !isJob(spec));
  const tasks = lasting.flatMap(({ id }) => zone.services.get(id)?.tasks ?? []);
  const places = tasks.map(({ host, containerAddress }) => `${host} ${containerAddress}`);
  return [...stack.map(releaseOf), ...places].join();
}

function renewWatches(state: State, former: Map<string, Watch>): Map<string, Watch> {
  const watches = new Map<string, Watch>();
  for (const stack of Map.groupBy(state.services.values(), ({ id, stack }) => stack ?? id).values()) {
    const key = keyOf(state, stack);
    for (const { name } of stack.filter(hasPages)) {
      const watch = former.get(name);
      watches.set(name, watch?.key === key ? watch : { key, dueAt: 0, status: null, count: 0 });
    }
  }
  return watches;
}

const works = ({ status }: Answer): boolean => status !== null && status < 500;

const worstOf = (answers: readonly Answer[]): Answer | undefined =>
  answers.find(({ status }) => status !== null && status in MIN_ANSWERS) ?? answers.find(works) ?? answers[0];

/** Counts an answer, plans the next request, and returns the service's fault. Silence and status 503 neither begin nor end one. */
function judge(now: Millis, watch: Watch, answer: Answer, known: string | undefined): string | undefined {
  const { page, status } = answer;
  watch.count = status === watch.status ? watch.count + 1 : 1;
  watch.status = status;
  if (works(answer) || (status === null && known === undefined)) {
    watch.dueAt = now + (FIRST_PAUSES_MS[watch.count - 1] ?? REST_MS);
    return undefined;
  }
  watch.dueAt = now + Math.min(watch.count * FAILING_STEP_MS, MAX_FAILING_PAUSE_MS);
  const isFault = status !== null && watch.count >= (MIN_ANSWERS[status] ?? Number.POSITIVE_INFINITY);
  return isFault ? answerText(page, status) : known;
}

interface Notes {
  /** by the name of the service */
  watches: Map<string, Watch>;
}

/** The result has the status of each page of the action, or null without an answer. */
export const serverErrors: Duty<Subject, VisitMemory, FrontPage[], (number | null)[], Notes> = {
  ...SERVER_ERRORS,
  timeoutMs: 60_000,
  longestPauseMs: 120_000,
  subjects: (state) => ([...state.services.values()].some(hasPages) ? [PAGES] : []),
  isForFirstHost: true,
  newNotes: () => ({ watches: new Map() }),

  look(state, { notes }) {
    notes.watches = renewWatches(state, notes.watches);
    const action = [...state.services.values()].flatMap((service) => {
      const watch = notes.watches.get(service.name);
      return watch && watch.dueAt <= state.now ? pagesOf(state, service) : [];
    });
    return action.length > 0 ? { action } : null;
  },

  finish(state, { memory, notes }, pages, statuses) {
    const answers = pages.map((page, at) => ({ page, status: statuses[at] ?? null }));
    const faults = [...state.services.values()].flatMap(({ id, name }) => {
      const watch = notes.watches.get(name);
      if (!watch) return [];
      const known = memory?.faults.find((one) => one.name === id)?.fault;
      const answer = worstOf(answers.filter(({ page }) => page.service === name));
      const fault = answer ? judge(state.now, watch, answer, known) : known;
      return fault === undefined ? [] : { name: id, fault, isForAnyName: undefined };
    });
    return memory || faults.length > 0 ? { faults: faults.slice(0, MAX_VISIT_FAULTS) } : null;
  },
};
