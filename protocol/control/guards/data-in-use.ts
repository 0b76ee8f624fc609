/** Holds a change against the mounts of the version that runs, also after a failed update (rule D20). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { sameValue } from '../../base/wire/same.ts';
import { serviceVersions, withSetup } from '../../model/services/history.ts';
import { isGlobal, isStopped, type Service } from '../../model/services/read.ts';
import { allSourcesOf } from '../../model/volumes/of-slot.ts';
import { hasFailedRelease } from '../../views/problems/deploys-to-undo.ts';
import { sourcesHiddenBy, versionsInUse } from '../../views/queries/fallback-data.ts';
import { hasFailedUpdate } from '../../views/queries/update-outcome.ts';
import { type Change, type ChangeGuard, type ChangeStep, faultsPerService } from './change.ts';
import { swappedVolumeGuard } from './other-folder.ts';

export const dataInUseGuard: ChangeGuard = (state, change) => [
  ...faultsPerService(change, (step) => staleCopyFault(state, change, step)),
  ...swappedVolumeGuard(state, {
    ...change,
    services: change.services.flatMap((step) => stepsFromVersionsInUse(state, step)),
  }),
];

/** Returns the step as it looks from each version that runs. */
export const stepsFromVersionsInUse = (state: State, step: ChangeStep): ChangeStep[] =>
  step.held ? versionsInUse(state, step.held).map((held) => ({ ...step, held })) : [step];

/**
 * A copy that was made for a failed release lacks all later writes. Only a service that is stopped can get a
 * complete one.
 */
function staleCopyFault(state: State, { origin }: Change, { held, spec, part }: ChangeStep): string | null {
  if (!held || part || spec === held.spec || !hasWriters(held)) return null;
  // The same file tries a failed update again. Other commands do that only with a change to the containers.
  if (origin !== 'file' && sameValue(spec.TaskTemplate, held.spec.TaskTemplate)) return null;
  const hidden = sourcesHiddenBy(state, held, spec);
  if (hidden.length === 0) return null;
  const inUse = versionsInUse(state, held).map((one) => allSourcesOf(one.spec));
  const stale = allSourcesOf(spec)
    .filter((source) => !inUse.every((sources) => sources.includes(source)))
    .filter((source) => hasLastReleaseFailed(state, held, source));
  if (stale.length === 0) return null;
  const [old, copy] = [shortList(hidden, 3), shortList(stale, 3)];
  return `its update to ${copy} has failed, and ${old} may have later writes: run \`shoal stop ${held.name}\`, bring ${copy} up to date and deploy again, or keep ${old} mounted`;
}

const hasWriters = (service: Service): boolean =>
  !isStopped(service) && (isGlobal(service.spec) || service.slots.length > 0);

/** True if the last release that was to mount this volume has not taken over. */
function hasLastReleaseFailed(state: State, service: Service, source: string): boolean {
  const mounts = (spec: ServiceSpec): boolean => allSourcesOf(spec).includes(source);
  if (mounts(service.spec) || (service.next?.spec && mounts(service.next.spec)))
    return hasFailedRelease(state, service) || hasFailedUpdate(state, service);
  const last = serviceVersions(state, service.id).findLast((one) => mounts(withSetup(service.spec, one)));
  return last?.failed !== undefined || last?.isUnproven === true;
}
