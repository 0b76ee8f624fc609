/** Requests the front pages of all services, and remembers those that answer with status 500 (rule E24). */

import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { isJob, releaseOf, type Service } from '../../../model/services/read.ts';
import { MAX_VISIT_FAULTS, PAGES, SERVER_ERRORS, type VisitMemory } from '../../../network/domains/visits.ts';
import type { Subject } from '../../../rows/records/duty.ts';
import { type FrontPage, hasPages, pagesOf, serverErrorsIn } from '../../../views/queries/front-pages.ts';
import type { Duty } from '../duty.ts';
import { visit } from './visit.ts';

/** The first pauses after a change are short, since a proxy may reach the new version of its backend only later. */
const FIRST_PAUSES_MS = [5_000, 15_000, 60_000];
const REST_MS = 300_000;
/** The pause after status 500 grows by this much, since each request may add a stack trace to the logs. */
const FAILING_STEP_MS = 500;
const MAX_FAILING_PAUSE_MS = 30_000;
const MIN_FAILURES = 2;

/** The requests to one service since the last change of its stack. Both counts are of answers in a row. */
interface Watch {
  key: string;
  dueAt: Millis;
  good: number;
  failed: number;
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
      watches.set(name, watch?.key === key ? watch : { key, dueAt: 0, good: 0, failed: 0 });
    }
  }
  return watches;
}

function countAnswer(watch: Watch, hasFailed: boolean, now: Millis): void {
  watch.failed = hasFailed ? watch.failed + 1 : 0;
  watch.good = hasFailed ? 0 : watch.good + 1;
  const pauseMs = hasFailed
    ? Math.min(watch.failed * FAILING_STEP_MS, MAX_FAILING_PAUSE_MS)
    : FIRST_PAUSES_MS[watch.good - 1];
  watch.dueAt = now + (pauseMs ?? REST_MS);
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
  isAble: visit.isAble,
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
    const errors = serverErrorsIn(pages, statuses);
    const faults = [...state.services.values()].flatMap(({ id, name }) => {
      const watch = notes.watches.get(name);
      if (!watch) return [];
      const known = memory?.faults.find((one) => one.name === id);
      const own = statuses.filter((_, at) => pages[at]?.service === name);
      if (!pages.some(({ service }) => service === name)) return known ?? [];
      // Silence or status 502 begins no fault, but does not end one either.
      const works = own.every((status) => status !== null && status < 500);
      const fault =
        errors.find(({ service }) => service === name)?.text ?? (works ? undefined : known?.fault);
      countAnswer(watch, fault !== undefined, state.now);
      if (fault === undefined || (!known && watch.failed < MIN_FAILURES)) return [];
      return { name: id, fault, isForAnyName: undefined };
    });
    return memory || faults.length > 0 ? { faults: faults.slice(0, MAX_VISIT_FAULTS) } : null;
  },
};
