/** Finds a change that gives a service another volume or folder in place of one with data (rule D20). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { isAbsent } from '../../model/services/deferred.ts';
import { serviceNamed, stackServices } from '../../model/services/find.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { serviceVersions } from '../../model/services/releases/numbers.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { volumeExists } from '../../model/volumes/home.ts';
import { allSourcesOf } from '../../model/volumes/of-slot.ts';
import {
  lastWrittenBy,
  mayHaveData,
  removedFolders,
  writableMountsOf,
  writtenMountsOf,
} from '../../model/volumes/removed-folders.ts';
import { hostsWithData, type VolumeFindings } from '../../model/volumes/search.ts';
import { replacesPruned } from '../../model/volumes/successors.ts';
import { hasFailedEarly, isServiceFailing } from '../../views/queries/failing.ts';
import {
  fallbackWithOtherMounts,
  halfSwitchOf,
  hasWriters,
  safeguardsOf,
} from '../../views/queries/fallback-data.ts';
import { type Change, type ChangeGuard, specsAfterChange, unprefixedFaultsPerService } from './change.ts';
import { mountsWithData, namedMountsOf, replacedVersions, writesNoMore } from './lost-mount.ts';
import { keepVolumeAdvice, renamedFrom } from './other-folder.ts';
import { stepsBeforeReturn } from './return-steps.ts';
import { describeTaskVolumes } from './task-volumes.ts';

export const swappedVolumeGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, (step) => {
    const { held, spec } = step;
    if (spec === held?.spec || isOneOff(step)) return null;
    // If a deploy has stopped it, the service that runs in its place has the present data.
    const inherited = !held || isAbsent(held) ? swapsOfSuccessor(state, change, spec) : null;
    return inherited ?? replacedVersions(state, step).flatMap((one) => swapsOf(state, change, one, spec));
  });

/** Looks at a service that was renamed, or removed before. Returns null if it has no predecessor. */
function swapsOfSuccessor(state: State, change: Change, spec: ServiceSpec): string[] | null {
  const hasGivenWay = (one: Service): boolean =>
    isAbsent(one) &&
    stackServices(state, one.stack ?? '').some((other) => !isAbsent(other) && replacesPruned(other, one));
  const renamed = renamedFrom(state, change, spec).filter((one) => !hasGivenWay(one));
  if (renamed.length > 0)
    return renamed.flatMap((one) => (writesNoMore(state, one) ? [] : swapsOf(state, change, one, spec)));
  const former = dataBeforeRemoval(state, spec, change);
  // Whoever has removed a service may start it empty.
  const filled = writtenMountsOf(spec).filter(({ path }) => !isFresh(path, change.facts?.volumes));
  const swaps = filled.flatMap(({ path, target }) =>
    former
      .filter((old) => old.target === target && old.path !== path && volumeExists(state, old.path))
      .map((old) => leftDataText(spec, { path, target }, old.service, old.path)),
  );
  return swaps.length > 0 ? swaps : null;
}

export function dataBeforeRemoval(state: State, spec: ServiceSpec, change: Change) {
  if (change.expiresMs) return [];
  // A record that has passed to a present service says nothing about what that service writes now.
  return lastWrittenBy(removedFolders(state), spec, specsAfterChange(state, change)).filter(
    ({ service, path }) => !serviceNamed(state, service) && !change.facts?.volumes?.vacated?.includes(path),
  );
}

/** True if the search has found no files for a volume that has no home yet. */
export const isFresh = (source: string, findings: VolumeFindings | undefined): boolean =>
  findings?.found[source] !== undefined && hostsWithData(findings, source).length === 0;

const leftDataText = (spec: ServiceSpec, mount: { path: string; target: string }, by: string, old: string) =>
  `${spec.Name}: ${mount.target} would mount ${mount.path}, but ${by} last wrote its data in ${old}. Unless you have copied that since, ${keepVolumeAdvice(old)}`;

function swapsOf(state: State, change: Change, held: Service, spec: ServiceSpec): string[] {
  return mountsWithData(state, held).flatMap(({ source: old, target }) => {
    const source = namedMountsOf(spec).find((one) => one.target === target)?.source;
    if (source === undefined || source === old) return [];
    const isLeft = hasMountedBefore(state, held, source, target) && mayHaveData(state, spec, source);
    if (isLeft && hasFailedToLeave(state, held, spec, source)) return [];
    if (isLeft && hasWriters(held)) {
      const steps = stepsBeforeReturn(state, change, { held, spec, copies: [source] });
      return `${spec.Name}: ${target} would go back to ${source}, which lacks the later writes to ${old}: keep ${old} mounted; or ${steps}, then deploy again`;
    }
    if (held.ownName !== spec.Name) return leftDataText(spec, { path: source, target }, held.name, old);
    const left = describeTaskVolumes(state, change, { spec: held.spec, source: old });
    const mounted = describeTaskVolumes(state, change, { spec, source });
    const loss = safeguardLossText(held.spec, old, spec, source);
    const undo = hasWriters(held) ? '. If the update fails, it may go back without its new writes' : '';
    return `${spec.Name}: ${target} would mount ${mounted}. Its previous data, with all writes that you have not copied, is kept in ${left}${loss}${undo}`;
  });
}

function safeguardLossText(held: ServiceSpec, old: string, spec: ServiceSpec, source: string): string {
  const stays = (one: string): boolean =>
    safeguardsOf(spec, old).includes(one) || (one !== 'standby' && safeguardsOf(spec, source).includes(one));
  const ended = safeguardsOf(held, old).filter((one) => !stays(one));
  return ended.length > 0 ? `, which loses its ${ended.join(' and ')} even if the update fails` : '';
}

/** Looks at the earlier versions of the service, and at the services that it has replaced. */
const hasMountedBefore = (state: State, { id, name, spec }: Service, path: string, target: string): boolean =>
  [
    ...serviceVersions(state, id).flatMap((version) => writableMountsOf(withSetup(spec, version))),
    ...removedFolders(state).filter(({ service }) => service === name),
  ].some((one) => one.path === path && one.target === target);

/** True if the switch away from this volume has never worked. The previous file must then stay a way out. */
function hasFailedToLeave(state: State, { name }: Service, spec: ServiceSpec, source: string): boolean {
  const service = serviceNamed(state, name);
  if (!service || halfSwitchOf(state, service) || !isServiceFailing(state, service)) return false;
  const former = fallbackWithOtherMounts(state, service);
  if (!former) return hasFailedEarly(state, service);
  return service.ownName === spec.Name && allSourcesOf(former.spec).includes(source);
}
