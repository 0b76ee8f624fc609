/** Tries the domains and the sign-in services as a visitor would, and remembers their faults (rule E24). */

import type { Millis } from '../../../base/time.ts';
import { presentHosts } from '../../../membership/verdict/view.ts';
import { loadObjects } from '../../../model/objects/store.ts';
import { accessRuleType } from '../../../model/objects/types/access.ts';
import { declaredRoutes } from '../../../model/services/routes.ts';
import { consoleRoute } from '../../../network/domains/routes.ts';
import {
  MAX_TEST_VISIT_FAULTS,
  TEST_VISIT_MEMORY,
  type TestVisitMemory,
} from '../../../network/domains/visits.ts';
import type { DutySubject } from '../../../rows/records/duty.ts';
import {
  type AuthServiceTest,
  authServiceTests,
  type DomainToVisit,
  domainsToTestVisit,
  hostsBehindTimeouts,
  type TestVisitTimeout,
  type TestVisitVantage,
  testVisitVantage,
} from '../../../views/queries/visits.ts';
import type { Duty } from '../duty.ts';

const REST_MS = 120_000;
const AGAIN_MS = 20_000;
/** A sign-in service that does not answer may be about to start. */
const UNANSWERED_MS = 2_000;
/** A domain must fail this often in a row, which gives DNS the time to drop a failed host. */
const MIN_FAILURES = 4;

export type TestVisitAction =
  { signIns: AuthServiceTest[] } | { names: DomainToVisit[]; vantage: TestVisitVantage };

/**
 * `fault` is null if all is well, and undefined if this host cannot tell. `isForAnyName`: a sign-in service
 * admits strangers at a made-up name too.
 */
export type TestVisitResult = {
  name: string;
  fault: string | null | undefined;
  isForAnyName?: boolean;
  /** the fault will not pass by itself, so one try is enough */
  isLasting?: boolean;
  /** only if nothing but timeouts went wrong */
  timeouts?: TestVisitTimeout[] | undefined;
}[];

interface Notes {
  dueAt: Millis | null;
  /** the sign-in services as they were last tried */
  tried: string;
  /** the number of members when the duty last ran */
  hosts: number;
  failures: Map<string, number>;
}

export const testVisitDuty: Duty<DutySubject, TestVisitMemory, TestVisitAction, TestVisitResult, Notes> = {
  ...TEST_VISIT_MEMORY,
  timeoutMs: 600_000,
  longestPauseMs: REST_MS,
  subjects(state) {
    const subjects: DutySubject[] = [];
    if (loadObjects(state, accessRuleType).some(({ value }) => value?.ask))
      subjects.push({ name: 'sign-in', id: '' });
    if (
      consoleRoute(state) ||
      [...state.services.values()].some(({ spec }) => declaredRoutes(spec).length > 0)
    )
      subjects.push({ name: 'domains', id: '' });
    return subjects;
  },
  newNotes: () => ({ dueAt: null, tried: '', hosts: 0, failures: new Map() }),

  look(state, { subject, notes }) {
    notes.dueAt ??= state.now + AGAIN_MS;
    const hosts = presentHosts(state).length;
    if (hosts < notes.hosts) notes.dueAt = Math.min(notes.dueAt, state.now + AGAIN_MS);
    notes.hosts = hosts;
    const isDue = state.now >= notes.dueAt;
    if (subject.name === 'domains')
      return isDue
        ? { action: { names: domainsToTestVisit(state), vantage: testVisitVantage(state) } }
        : null;
    const action = { signIns: authServiceTests(state) };
    return isDue || JSON.stringify(action) !== notes.tried ? { action } : null;
  },

  finish(state, { memory, notes }, action, result) {
    const isSignIn = 'signIns' in action;
    const failed = result.filter(({ fault }) => fault);
    notes.failures = new Map(failed.map(({ name }) => [name, (notes.failures.get(name) ?? 0) + 1]));
    notes.dueAt = state.now + (isSignIn || failed.length > 0 ? AGAIN_MS : REST_MS);
    if (isSignIn && result.some(({ fault }) => fault === undefined)) notes.dueAt = state.now + UNANSWERED_MS;
    if (isSignIn) notes.tried = JSON.stringify(action);
    const faults = result.flatMap(({ name, fault, isForAnyName, isLasting, timeouts }) => {
      if (fault === null) return [];
      if (fault && (isSignIn || isLasting || (notes.failures.get(name) ?? 0) >= MIN_FAILURES))
        return { name, fault, isForAnyName, lateHosts: timeouts && hostsBehindTimeouts(state, timeouts) };
      return memory?.faults.find((one) => one.name === name) ?? [];
    });
    return memory || faults.length > 0 ? { faults: faults.slice(0, MAX_TEST_VISIT_FAULTS) } : null;
  },
};
