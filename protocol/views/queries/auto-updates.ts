/**
 * Gives the status of automatic updates: for each set of services, what happens with the digest that its tag
 * has now.
 */

import type { AutoUpdateInfo } from '../../base/contract/auto-update.ts';
import { formatInterval } from '../../base/formats/auto-update.ts';
import type { State } from '../../base/state.ts';
import { isoText, MAX_DATE_MS } from '../../base/time.ts';
import { type LastImageCheck, readImageCheck } from '../../model/autoupdate/checks.ts';
import { restartingDependants } from '../../model/autoupdate/followers.ts';
import { hasImageDigest, whyDigestRefused } from '../../model/autoupdate/refused.ts';
import { type AutoUpdateSet, autoUpdateSetFault, autoUpdateSets } from '../../model/autoupdate/sets.ts';
import type { Service } from '../../model/services/read.ts';
import { updateProgressInfo } from './update.ts';

interface Standing extends Pick<AutoUpdateInfo, 'state' | 'message'> {
  /** the members that are to get the digest now */
  due?: Service[];
}

export function autoUpdateStatus(state: State, set: AutoUpdateSet, last: LastImageCheck | null): Standing {
  const fault = autoUpdateSetFault(set);
  if (fault) return { state: 'blocked', message: fault };
  if (!last) return { state: 'unchecked', message: null };
  const refusals = set.members.flatMap((one) => whyDigestRefused(state, one, last.digest, last) ?? []);
  const refusal = refusals.find(({ hasFailed }) => hasFailed) ?? refusals[0];
  if (refusal) return { state: 'refused', message: refusal.why };
  const behind = set.members.filter((one) => !hasImageDigest(one, last.digest));
  const busy = updateAmong(state, [...set.members, ...restartingDependants(state, behind)]);
  if (behind.length === 0) return { state: busy ? 'updating' : 'current', message: busy };
  const unfit = last.unfit.find(({ id }) => behind.some((one) => one.id === id));
  if (unfit) return { state: 'blocked', message: unfit.why };
  const ripeAt = Math.min(MAX_DATE_MS, last.since + set.minAgeMs);
  if (state.wall < ripeAt)
    return {
      state: 'waiting',
      message: `the new image reaches its min_age of ${formatInterval(set.minAgeMs)} at ${minuteText(ripeAt)}`,
    };
  if (busy) return { state: 'waiting', message: `for the update of ${busy}` };
  const backup = last.backups?.find(({ stack }) => stack === set.stack);
  if (backup?.error)
    return { state: 'blocked', message: `the backup before the update failed: ${backup.error}` };
  if (backup) return { state: 'waiting', message: `for the backup of ${backup.stack}` };
  return { state: 'waiting', message: 'for one more check', due: behind };
}

const minuteText = (ms: number): string => `${isoText(ms).slice(0, -8).replace('T', ' ')} UTC`;

/** Describes the first update that is under way, or has paused. */
function updateAmong(state: State, services: readonly Service[]): string | null {
  for (const service of services) {
    const { update, progress } = updateProgressInfo(state, service);
    if (update !== null) return `${service.name}: ${progress ?? update}`;
  }
  return null;
}

export function autoUpdateInfo(state: State, set: AutoUpdateSet): AutoUpdateInfo {
  const checks = readImageCheck(state, set.tag);
  const last = checks?.memory ?? null;
  const { state: word, message } = autoUpdateStatus(state, set, last);
  return {
    image: set.tag,
    stack: set.stack,
    services: set.members.map(({ name }) => name),
    everyMs: set.everyMs,
    minAgeMs: set.minAgeMs,
    checkedAt: last && isoText(last.at),
    checkedBy: last?.by ?? null,
    digest: last?.digest ?? null,
    seenAt: last && isoText(last.since),
    error: checks?.error ?? null,
    state: word,
    message,
  };
}

export const listAutoUpdates = (state: State): AutoUpdateInfo[] =>
  autoUpdateSets(state).map((set) => autoUpdateInfo(state, set));
