/** Requests the front pages of each new version and domain, and remembers which names the applications reject (rule E24). */

import type { Millis } from '../../../base/time.ts';
import { releaseOf } from '../../../model/services/read.ts';
import { FRONT_PAGE, MAX_VISIT_FAULTS, type VisitMemory } from '../../../network/domains/visits.ts';
import type { Subject } from '../../../rows/records/duty.ts';
import { type FrontPage, frontPages } from '../../../views/queries/front-pages.ts';
import type { Duty } from '../duty.ts';
import { type VisitResult, visit } from './visit.ts';

const LOOK_MS = 10_000;
/** A task that speaks only gRPC never answers, so after this many requests a page is only tried every `RETRY_MS`. */
const MAX_UNANSWERED = 30;
const RETRY_MS = 300_000;

/** `key` changes with the version and the task that serve the page. */
type Page = FrontPage & { key: string };

interface Notes {
  dueAt: Millis;
  retryAt: Millis;
  /** how often each page was requested without an answer, until it works */
  unanswered: Map<string, number | 'works'>;
}

/** The result has one entry for each page of the action. */
export const frontPage: Duty<Subject, VisitMemory, Page[], VisitResult, Notes> = {
  ...FRONT_PAGE,
  timeoutMs: 600_000,
  longestPauseMs: 120_000,
  subjects: (state) => visit.subjects(state).filter(({ name }) => name === 'domains'),
  newNotes: () => ({ dueAt: 0, retryAt: 0, unanswered: new Map() }),

  look(state, { memory, notes }) {
    if (state.now < notes.dueAt) return null;
    notes.dueAt = state.now + LOOK_MS;
    const pages = [...state.services.values()].flatMap((service) =>
      frontPages(state, service).map((page) => ({
        ...page,
        key: `${page.url} ${releaseOf(service)} ${page.serving[0]}`,
      })),
    );
    notes.unanswered = new Map(pages.map(({ key }) => [key, notes.unanswered.get(key) ?? 0]));
    const isRetry = state.now >= notes.retryAt;
    if (isRetry) notes.retryAt = state.now + RETRY_MS;
    const action = pages.filter(({ key }) => {
      const count = notes.unanswered.get(key)!;
      return count !== 'works' && (isRetry || count < MAX_UNANSWERED);
    });
    return action.length > 0 || memory?.faults.length ? { action } : null;
  },

  finish(_, { memory, notes }, pages, result) {
    for (const [at, { key }] of pages.entries()) {
      const fault = result[at]?.fault;
      const count = fault === undefined ? Number(notes.unanswered.get(key) ?? 0) + 1 : 0;
      notes.unanswered.set(key, fault === null ? 'works' : count);
    }
    const faults = result.flatMap(({ name, fault, isForAnyName }) => {
      if (fault === undefined) return memory?.faults.find((one) => one.name === name) ?? [];
      return fault === null ? [] : { name, fault, isForAnyName };
    });
    return memory || faults.length > 0 ? { faults: faults.slice(0, MAX_VISIT_FAULTS) } : null;
  },
};
