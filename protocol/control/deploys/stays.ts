/** Decides whether a release stays although its deploy has failed (rule C92). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { hasHostFor } from '../../auction/slots/fallback.ts';
import { hasRolledBackSlot, isStateful, updateFailures } from '../../auction/slots/rollout-rows.ts';
import { firstKeptUnhealthy } from '../../auction/updates/left-running.ts';
import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { hostState } from '../../membership/verdict/view.ts';
import { isSameApp, specImage } from '../../model/services/image.ts';
import type { Service } from '../../model/services/read.ts';
import { hasBegun } from '../../model/services/releases/record.ts';
import { specOfVersion } from '../../model/services/releases/setup.ts';
import { wayBack } from '../../model/services/releases/way-back.ts';
import { hasAnonymousData } from '../../model/volumes/anonymous.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import { takesPlaceOf } from '../../model/volumes/successors.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { type ClaimBody, hasWon } from '../../rows/records/claim.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import { hasFailedEarly } from '../../views/queries/failing.ts';
import { sourcesHiddenBy } from '../../views/queries/fallback-data.ts';
import { mayHaveWrittenData, putsDataAtRisk } from '../../views/queries/update-outcome.ts';
import { refuseLostFileVersions } from '../guards/lost-files.ts';
import type { Part } from './fate.ts';

/** The releases of other kinds stay unless their service asks for `rollback`: these are Swarm's defaults. */
const UNDONE_BY_DEFAULT = ['file', 'update', 'secret'];
/** These already go back in time, and would return to the release that somebody wants to be rid of. */
const NEVER_UNDONE = ['rollback', 'restore', 'undo', 'redo'];

function staysByChoice({ service, release: { deploy } }: Part): boolean {
  const kind = deploy?.kind ?? '';
  if (kind === 'automatic' || NEVER_UNDONE.includes(kind)) return kind !== 'automatic';
  const byDefault = UNDONE_BY_DEFAULT.includes(kind) ? 'rollback' : 'pause';
  return (service.spec.UpdateConfig?.FailureAction ?? byDefault) !== 'rollback';
}

/** `failed`: the releases of the deploy that have failed themselves. */
export function stays(state: State, part: Part, all: readonly Part[], failed: readonly Part[]): boolean {
  const { service, release } = part;
  if (!hasBegun(release)) return false;
  if (release.ends) return release.wasDown === true || isDeployJob(state, service);
  // The old version of a job must not run again.
  if (release.mustRun && isDeployJob(state, service)) return true;
  if (release.isNew)
    return (
      staysByChoice(part) || all.some((old) => old.release.ends && mayHoldDataOf(state, service, old.service))
    );
  const back = wayBack(service.releases, release);
  if (!back || staysByChoice(part)) return true;
  if (back.generations.includes(service.generation) && !release.mustRun) return false;
  const spec = specOfVersion(service.spec, back);
  if (release.wasDown || back.hadFinished || refuseLostFileVersions(state, spec)) return true;
  if (!hasHostFor(state, service, back)) return true;
  return failed.includes(part)
    ? hasFailedOnData(state, service, spec)
    : mayHaveMovedOn(state, service, spec, failed);
}

/** Finds a failed release that has stayed for its data, and whose task was put back afterwards (rule D8). */
export function putBackRelease(state: State, service: Service): Part | undefined {
  const part = { service, release: service.releases.at(-1)! };
  const { verdict, isNew } = part.release;
  const isPutBack = verdict?.state === 'failed' && !isNew && hasRolledBackSlot(state, service);
  return isPutBack && !stays(state, part, [part], [part]) ? part : undefined;
}

/** An early crash has brought the old image back already (rule D8). */
function hasFailedOnData(state: State, service: Service, back: ServiceSpec): boolean {
  if (firstKeptUnhealthy(state, service, slotViewsOf(state, service))) return true;
  if (updateFailures(state, service).isOfRequests && isStateful(state, service)) return true;
  if (!putsDataAtRisk(state, service, back)) return false;
  return mayHaveWrittenData(state, service) || hasTaskOutOfSight(state, service);
}

/** A host that is cut off may have replaced its task, and nobody has heard of it. */
const hasTaskOutOfSight = (state: State, service: Service): boolean =>
  entriesOfService(state.table, service.id).some(
    ({ row, body }) =>
      row.kind === 'claim' && hasWon(body as ClaimBody) && hostState(state, row.origin) !== 'alive',
  );

/**
 * A container may start on its data at any moment, before this host hears of it. And another app than the one
 * that has failed may have migrated a schema of its own.
 */
function mayHaveMovedOn(state: State, service: Service, back: ServiceSpec, failed: readonly Part[]): boolean {
  if (putsDataAtRisk(state, service, back)) return !service.schedule || mayHaveWrittenData(state, service);
  const isUp = servingClaims(state, service).some(({ row }) => row.group === service.generation);
  const isOtherApp = failed.every((one) => !isSameApp(one.release.spec!, service.spec));
  return isUp && isOtherApp && specImage(back) !== specImage(service.spec);
}

/**
 * True if a new service may have changed the data of a pruned one, or has written its own in that one's
 * place.
 */
export function mayHoldDataOf(state: State, successor: Service, old: Service): boolean {
  if (!takesPlaceOf(successor.spec, old.spec, old.stack ?? '')) return false;
  const hasAnonymous = hasAnonymousData(state, successor);
  if (hasFailedEarly(state, successor))
    return (
      state.order.judging.served.has(successor.id) &&
      (hasAnonymous || sourcesHiddenBy(state, successor, old.spec).length > 0)
    );
  return hasAnonymous || (writesData(successor) && putsDataAtRisk(state, successor, old.spec));
}
