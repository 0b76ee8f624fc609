/** Requests the front pages of each new version and domain, and remembers which names the applications reject (rule E24). */

import type { Millis } from '../../../base/time.ts';
import { releaseOf } from '../../../model/services/read.ts';
import { FRONT_PAGE, MAX_VISIT_FAULTS, type VisitMemory } from '../../../network/domains/visits.ts';
import type { Subject } from '../../../rows/records/duty.ts';
import { type FrontPage, frontPages } from '../../../views/queries/front-pages.ts';
import type { Duty } from '../duty.ts';
import { type VisitResult, visit } from './visit.ts';

const LOOK_MS = 10_000;
/** A task that speaks only gRPC never answers. */
const MAX_UNANSWERED = 30;

/** `key` changes with the version and the task that serve the page. */
type Page = FrontPage & { key: string };

interface Notes {
  dueAt: Millis;
  /** how often each page may still be requested without an answer; 0 also for a page that works */
  triesLeft: Map<string, number>;
}

/** The result has one entry for each page of the action. */
export const frontPage: Duty<Subject, VisitMemory, Page[], VisitResult, Notes> = {
  ...FRONT_PAGE,
  timeoutMs: 600_000,
  longestPauseMs: 120_000,
  subjects: (state) => visit.subjects(state).filter(({ name }) => name === 'domains'),
  isAble: visit.isAble,
  newNotes: () => ({ dueAt: 0, triesLeft: new Map() }),

  look(state, { memory, notes }) {
    if (state.now < notes.dueAt) return null;
    notes.dueAt = state.now + LOOK_MS;
    const pages = [...state.services.values()].flatMap((service) =>
      frontPages(state, service).map((page) => ({
        ...page,
        key: `${page.url} ${releaseOf(service)} ${page.serving[0]}`,
      })),
    );
    notes.triesLeft = new Map(pages.map(({ key }) => [key, notes.triesLeft.get(key) ?? MAX_UNANSWERED]));
    const action = pages.filter(({ key }) => notes.triesLeft.get(key));
    return action.length > 0 || memory?.faults.length ? { action } : null;
  },

  finish(_, { memory, notes }, pages, result) {
    for (const [at, { key }] of pages.entries()) {
      const fault = result[at]?.fault;
      if (fault === null) notes.triesLeft.set(key, 0);
      if (fault === undefined) notes.triesLeft.set(key, (notes.triesLeft.get(key) ?? 1) - 1);
    }
    const faults = result.flatMap(({ name, fault, isForAnyName }) => {
      if (fault === undefined) return memory?.faults.find((one) => one.name === name) ?? [];
      return fault === null ? [] : { name, fault, isForAnyName };
    });
    return memory || faults.length > 0 ? { faults: faults.slice(0, MAX_VISIT_FAULTS) } : null;
  },
};
