/**
 * Tries new backup settings. All backups with one address share this duty, so only one host at a time creates
 * a repository (rules U10, U11).
 */

import type { State } from '../../../base/state.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import { clampToPast } from '../../../membership/verdict/past.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { type DutySubject, MAX_DUTY_ERROR_LENGTH } from '../../../rows/records/duty.ts';
import { type BackupPlan, backupPlans } from '../../../views/backups/plans.ts';
import {
  mayCreateRepository,
  REPO_TEST_MEMORY,
  type RepositoryTestRecord,
  type RepoTestMemory,
  repositoryTestHosts,
  repositoryTestStatus,
  repoTestSubject,
} from '../../../views/backups/repository-test.ts';
import { backupDemand } from '../../../views/backups/status.ts';
import type { Duty } from '../duty.ts';

export interface RepoTestAction extends Omit<RepositoryTestRecord, 'at' | 'error'> {
  mayInit: boolean;
}

/**
 * A repository that does not open is reported as a result, since a failed action would hold up the other
 * backups with that address.
 */
export interface RepoTestResult {
  error: string | null;
}

const FIRST_PAUSE_MS = 60_000;
const MAX_PAUSE_MS = 1_800_000;
const MAX_REMEMBERED_HOSTS = 200;

const retryAt = (state: State, { at, tries }: RepositoryTestRecord): number =>
  clampToPast(state, at, scheduleNow(state)) + Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (tries - 1));

export const repoTestDuty: Duty<
  DutySubject & { plans: BackupPlan[] },
  RepoTestMemory,
  RepoTestAction,
  RepoTestResult
> = {
  ...REPO_TEST_MEMORY,
  timeoutMs: 600_000,
  longestPauseMs: FIRST_PAUSE_MS,
  subjects(state) {
    const byAddress = Map.groupBy(backupPlans(state), (plan) => repoTestSubject(plan).id);
    return [...byAddress.values()].map((plans) => ({ ...repoTestSubject(plans[0]!), plans }));
  },
  newNotes: () => null,

  look(state, { subject, memory }) {
    const trials = subject.plans.map((plan) => ({ plan, ...repositoryTestStatus(state, plan) }));
    const fresh = trials.filter((one) => one.state === 'running');
    const failed = trials.filter(
      (one) => one.state === 'failed' && one.tried && scheduleNow(state) >= retryAt(state, one.tried),
    );
    for (const { plan, id, tried } of [...fresh, ...failed]) {
      const hosts = repositoryTestHosts(state, plan) ?? [];
      if (hosts.length === 0) continue;
      const asked = backupDemand(state, plan).request?.id ?? null;
      const mayInit = mayCreateRepository(state, plan, hosts);
      const action = { name: plan.name, id, hosts, asked, tries: tried?.tries ?? 0, mayInit };
      // Storing a first memory keeps the duty on this host, even if another host joins while the repository
      // is being created.
      return { memory: memory ?? { worked: [], tried: [] }, action };
    }
    return null;
  },

  finish(state, { subject, memory }, { name, id, hosts, asked, tries }, { error }) {
    const { worked = [], tried = [] } = memory ?? {};
    const others = tried.filter(
      (one) => one.name !== name && subject.plans.some((plan) => plan.name === one.name),
    );
    const own = { name, id, hosts, asked, at: scheduleNow(state) };
    if (error !== null)
      return {
        worked,
        tried: [...others, { ...own, error: elideMiddle(error, MAX_DUTY_ERROR_LENGTH), tries: tries + 1 }],
      };
    return {
      worked: [...new Set([...worked, ...hosts])].slice(-MAX_REMEMBERED_HOSTS),
      tried: [...others, { ...own, error, tries: 0 }],
    };
  },
};
