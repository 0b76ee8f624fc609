/** Holds a change against the mounts of the version that runs, also after a failed update (rule D20). */

import { isLostForGood } from '../../auction/slots/fallback.ts';
import { isUnplaceable } from '../../auction/slots/unplaceable.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { sameValue } from '../../base/wire/same.ts';
import type { Service } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { allSourcesOf, allWrittenSourcesOf } from '../../model/volumes/of-slot.ts';
import {
  halfSwitchOf,
  hasWriters,
  sourcesGainedBy,
  sourcesHiddenBy,
  versionsInUse,
} from '../../views/queries/fallback-data.ts';
import { hasFailedUpdate } from '../../views/queries/update-outcome.ts';
import { type Change, type ChangeGuard, type ChangeStep, faultsPerService } from './change.ts';
import { emptyVolumeGuard, servicesLeavingFile } from './other-folder.ts';
import { stepsBeforeReturn } from './return-steps.ts';

export const dataInUseGuard: ChangeGuard = (state, change) => [
  ...faultsPerService(change, (step) => staleCopyFault(state, change, step)),
  ...faultsPerService(change, (step) => staleRenameFaults(state, change, step)),
  ...emptyVolumeGuard(state, {
    ...change,
    services: change.services.flatMap((step) => stepsFromVersionsInUse(state, step)),
  }),
];

/** Returns the step as it looks from each version that runs. */
const stepsFromVersionsInUse = (state: State, step: ChangeStep): ChangeStep[] =>
  step.held ? versionsInUse(state, step.held).map((held) => ({ ...step, held })) : [step];

/** True if this step starts the containers of its specification, or tries them again. */
function startsRelease({ origin }: Change, { held, spec, part }: ChangeStep): boolean {
  if (!held || part || spec === held.spec) return false;
  if (origin === 'file' || !sameValue(spec.TaskTemplate, held.spec.TaskTemplate)) return true;
  // A Docker client resumes an update with an unchanged service. It also sends the whole service to scale it.
  return origin === 'docker' && sameValue(spec, held.spec);
}

function staleCopyFault(state: State, change: Change, step: ChangeStep): string | null {
  const { held, spec } = step;
  const found = held && startsRelease(change, step) && staleCopyOf(state, held, spec);
  if (!found) return null;
  const [old, copy] = [shortList(found.hidden, 3), shortList(found.stale, 3)];
  const steps = stepsBeforeReturn(state, change, { held, spec, copies: found.stale });
  // A stopped service has no task that could go back (rule D8).
  const risk = `if that fails too, it may stay down until you run \`${shoalCommand('rollback', held.name)}\``;
  const wayBack = halfSwitchOf(state, held) ? '' : `; or keep ${old} mounted`;
  return `its update to ${copy} has failed, and ${old} may have later writes: ${steps}, then ${retryAdvice(change, held, spec)} (${risk})${wayBack}`;
}

/** A new service may be one that has left the file, under another name. */
function staleRenameFaults(state: State, change: Change, { held, spec }: ChangeStep): string[] {
  if (held) return [];
  const takenOver = change.services.flatMap((step) => allWrittenSourcesOf(step.spec));
  return servicesLeavingFile(state, change).flatMap((former) => {
    const { hidden = [], stale = [] } = staleCopyOf(state, former, spec) ?? {};
    const left = hidden.filter((source) => !takenOver.includes(source));
    if (left.length === 0) return [];
    const [old, copy] = [shortList(left, 3), shortList(stale, 3)];
    const steps = stepsBeforeReturn(state, change, { held: former, spec, copies: stale });
    return `the update of ${former.name} to ${copy} has failed, and ${old} may have later writes: ${steps}, then deploy again; or keep ${old} mounted`;
  });
}

function retryAdvice({ origin }: Change, held: Service, spec: ServiceSpec): string {
  // The same containers get no second try once the earlier version has the slot again (rules C75, D8).
  if (sameValue(spec.TaskTemplate, held.spec.TaskTemplate))
    return `run \`${shoalCommand('update', '--force', held.name)}\` and \`${shoalCommand('start', held.name)}\``;
  return origin === 'file' || origin === 'automatic'
    ? 'deploy again'
    : `repeat this command and run \`${shoalCommand('start', held.name)}\``;
}

/** True if a restart of the service would try a failed update to an outdated copy again. */
export const awaitsFreshCopy = (state: State, service: Service): boolean =>
  staleCopyOf(state, service, service.spec) !== null;

/**
 * A copy that was made for a failed release lacks all later writes. Only a service that is stopped can get a
 * complete one.
 */
function staleCopyOf(state: State, held: Service, spec: ServiceSpec) {
  const hidden = sourcesHiddenBy(state, held, spec).filter((source) => !isLostForGood(state, source));
  if (hidden.length === 0 || !hasWriters(held)) return null;
  const stale = sourcesGainedBy(state, held, spec).filter((source) =>
    hasLastReleaseFailed(state, held, source),
  );
  return stale.length === 0 ? null : { hidden, stale };
}

/** True if the last release that was to mount this volume has not taken over. */
function hasLastReleaseFailed(state: State, service: Service, source: string): boolean {
  const mounts = (spec: ServiceSpec): boolean => allSourcesOf(spec).includes(source);
  if (mounts(service.spec) || (service.next?.spec && mounts(service.next.spec)))
    return (
      askedRelease(service.releases)?.verdict?.isCause === true ||
      isUnplaceable(state, service) ||
      hasFailedUpdate(state, service)
    );
  const last = service.releases.findLast((one) => mounts(withSetup(service.spec, one)));
  return last?.failed !== undefined || last?.isUnproven === true;
}
