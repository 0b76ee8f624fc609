/** Says which rollback brings back the last release that worked, and what it would lose (rule C51). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import type { Fix, RollbackOffer } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { isSameApp } from '../../model/services/image.ts';
import type { Service } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import type { Release } from '../../model/services/releases/record.ts';
import { contentOf } from '../../model/services/releases/record.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { isSameVersion, versionsOf } from '../../model/services/releases/versions.ts';
import { lastWorkingRelease, rollbackTarget } from '../../model/services/releases/way-back.ts';
import type { DeployedChange } from '../queries/deploys.ts';
import { changesOf, deploysToTakeBack } from '../queries/deploys.ts';
import { dataHiddenBy, hiddenWritesText } from '../queries/hidden-writes.ts';
import { putsDataAtRisk } from '../queries/update-outcome.ts';
import type { NonEmptyFixes } from './finding.ts';
import { DEPLOY_AGAIN_FIX } from './finding.ts';

const NEW_MS = 24 * 3_600_000;

/**
 * Returns null if no rollback helps. `orAny`: offers the service's own even if no version is known to have
 * worked.
 */
export function rollbackOffer(state: State, service: Service, orAny = false): RollbackOffer | null {
  const deploys = service.stack === null ? [] : deploysToTakeBack(state, service.stack);
  const all = deploys.at(-1)?.isRolledBack ? [] : changesOf(state, deploys);
  const changes = all.filter((one) => wouldReturn(state, one));
  const { before, isChangedSince = true } = all.find((one) => one.service === service) ?? {};
  const asked = askedRelease(service.releases);
  const isOfDeploy = !isChangedSince && (asked?.deploy?.kind ?? 'file') === 'file';
  const isJob = isDeployJob(state, service);
  // The rollback of a job would run its previous version on the present data.
  const good = isJob || service.back ? undefined : lastSound(service);
  const leadsToBadVersion = good && before && !isSameVersion(good, before);
  // The rollback of the stack ends the failure of a job, even if everything else is back already.
  const helps =
    changes.some((one) => one.service !== service) || (isJob && before && asked?.verdict?.isCause);
  const harms = changes.some((one) => wouldHarm(state, one, service));
  if (service.stack !== null && isOfDeploy && helps && !harms && !leadsToBadVersion) {
    const name = service.stack;
    const loses = hiddenWritesText(
      state,
      changes.flatMap((one) => hiddenBy(state, one.service, one.before)),
    );
    return {
      type: 'stack',
      name,
      ...(serviceNamed(state, name) && { isAmbiguous: true }),
      ...(deploys.length > 1 && { firstDeploy: deploys[0]!.info.number }),
      ...(loses && { loses }),
    };
  }
  const target = rollbackTarget(service);
  if (!good && !(orAny && target)) return null;
  const loses = hiddenWritesText(state, hiddenBy(state, service, good ?? target));
  const offer = { type: 'service', name: service.name } as const;
  if (!good || good.number === target?.number) return { ...offer, ...(loses && { loses }) };
  // The data of an older version may have been out of use for a long time.
  return loses ? null : { ...offer, to: good.number };
}

/** True if the rollback of the stack would change this service. */
function wouldReturn(state: State, { service, before, isChangedSince }: DeployedChange): boolean {
  if (isChangedSince || !before || before.hadFinished || isDeployJob(state, service)) return false;
  return (
    Boolean(service.deferred?.pruned ?? service.next?.spec) || !isSameVersion(before, contentOf(service.spec))
  );
}

/** True if the rollback would give the data of another app, which has not failed, to its older release. */
function wouldHarm(state: State, { service, before }: DeployedChange, failing: Service): boolean {
  if (!before || service === failing || askedRelease(service.releases)?.verdict?.isCause) return false;
  const failed = askedRelease(failing.releases)?.spec ?? failing.spec;
  return !isSameApp(failed, service.spec) && putsDataAtRisk(state, service, withSetup(service.spec, before));
}

const hiddenBy = (state: State, service: Service, target: Release | undefined): string[] =>
  target ? dataHiddenBy(state, service, withSetup(service.spec, target)) : [];

/** Returns the latest earlier version that is not known to be bad. */
function lastSound({ releases }: Service): Release | undefined {
  const former = versionsOf(releases);
  const current = former.pop()!;
  const isSound = (one: Release): boolean =>
    !one.hadFinished && !one.wasFailing && !isSameVersion(one, current);
  const candidates = former.filter((one) => (one.isUnproven && one.hasData) || isSound(one));
  const withoutCrash = candidates.filter((one) => one.isUnproven || !one.crashedOnTrial);
  const good = lastWorkingRelease(withoutCrash) ?? lastWorkingRelease(candidates);
  return good?.isUnproven ? undefined : good;
}

/**
 * Returns the fixes of a service that fails: first the rollback if its release is new, then the `others`, and
 * last a new version.
 */
export function failingReleaseFixes(state: State, service: Service, others: Fix[] = []) {
  const isRecent = state.wall - (versionsOf(service.releases).at(-1)?.at ?? 0) <= NEW_MS;
  const rollback = isRecent ? rollbackOffer(state, service) : null;
  const fixes: NonEmptyFixes = [...(rollback ? [rollbackFix(rollback)] : []), ...others, DEPLOY_AGAIN_FIX];
  return rollback ? { fixes, rollback } : { fixes };
}
