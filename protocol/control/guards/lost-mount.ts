/** Finds a change after which a service no longer finds its files at their path (rule D20). */

import { isLostForGood } from '../../auction/slots/fallback.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isBindPath, isKernelOrSocketPath, isPathWithin } from '../../base/formats/folder.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { fileMountPlans } from '../../model/files/uses.ts';
import { checkedMountsOf, isAnonymousMount, type SpecMount } from '../../model/services/options/mounts.ts';
import { hasJobMode, type Service } from '../../model/services/read.ts';
import { isScratchPath } from '../../model/volumes/anonymous.ts';
import { allSourcesOf } from '../../model/volumes/of-slot.ts';
import { mayHaveData } from '../../model/volumes/removed-folders.ts';
import { activeClaims } from '../../network/domains/served.ts';
import { versionsInUse } from '../../views/queries/fallback-data.ts';
import { dataHiddenBy, hiddenWritesText } from '../../views/queries/hidden-writes.ts';
import { isJobOrHasEnded } from '../../views/queries/runs-once.ts';
import { type Change, type ChangeGuard, type ChangeStep, unprefixedFaultsPerService } from './change.ts';

interface NamedMount {
  source: string;
  target: string;
  subpath: string;
}

/** Lists all mounts of a named volume or of a host's folder. */
export const namedMountsOf = ({ TaskTemplate }: ServiceSpec): NamedMount[] =>
  checkedMountsOf(TaskTemplate).flatMap((mount) => {
    if (mount.Type === 'tmpfs' || !mount.Source) return [];
    const subpath = (mount.Type === 'volume' && mount.VolumeOptions?.Subpath) || '';
    return { source: mount.Source, target: cleanPath(mount.Target), subpath };
  });

export const mountsWithData = (state: State, { spec }: Service): NamedMount[] =>
  namedMountsOf(spec)
    .filter(({ source }) => allSourcesOf(spec).includes(source))
    .filter(({ source }) => mayHaveData(state, spec, source) && !isLostForGood(state, source));

/** A job may write another folder in each run. One replica of a service may have ended while others write. */
export const writesNoMore = (state: State, service: Service): boolean =>
  isJobOrHasEnded(state, service, []) &&
  (hasJobMode(service.spec) || activeClaims(state, service).length === 0);

/** Returns the versions whose mounts a step replaces. A stopped service counts too. */
export function replacedVersions(state: State, { held, spec }: ChangeStep): Service[] {
  if (!held || writesNoMore(state, held)) return [];
  // These containers have been asked for before, although they may not run yet.
  const isAsked = [held.spec, held.next?.spec].some((one) => sameValue(one?.TaskTemplate, spec.TaskTemplate));
  return isAsked ? [] : versionsInUse(state, held);
}

export const lostMountGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, (step) =>
    replacedVersions(state, step).flatMap((held) => [
      ...lostMounts(state, held, step.spec),
      ...coveredFolders(state, change, held, step.spec),
    ]),
  );

function lostMounts(state: State, held: Service, spec: ServiceSpec): string[] {
  const mounts = namedMountsOf(spec);
  const copied = fileMountPlans(spec).map(({ target }) => cleanPath(target));
  return mountsWithData(state, held).flatMap(({ source, target, subpath }) => {
    const next = mounts.find((one) => one.target === target);
    if (next?.source === source && next.subpath !== subpath)
      return `${spec.Name} would mount another folder of ${source} at ${target}, so it would find none of its files there`;
    // A project's folder becomes a copy once it is mounted read-only, but no copy has a volume's files.
    if (next || (isBindPath(source) && copied.includes(target))) return [];
    return `${spec.Name} would no longer mount ${source} at ${target}, so it would find none of those files there. They are not deleted`;
  });
}

const targetsOf = (spec: ServiceSpec): string[] => [
  ...checkedMountsOf(spec.TaskTemplate).map(({ Target }) => cleanPath(Target)),
  ...fileMountPlans(spec).map(({ target }) => cleanPath(target)),
];

/** Finds new mounts that lie over a folder of a mount with data. Configs and secrets never count. */
function coveredFolders(state: State, change: Change, held: Service, spec: ServiceSpec): string[] {
  const before = targetsOf(held.spec).toSorted((a, b) => b.length - a.length);
  const kept = mountsWithData(state, held).filter((old) =>
    namedMountsOf(spec).some((one) => sameValue(one, old)),
  );
  return checkedMountsOf(spec.TaskTemplate).flatMap((mount) => {
    const target = cleanPath(mount.Target);
    const innermost = before.find((one) => isPathWithin(target, one));
    const outer = kept.find((one) => one.target === innermost && one.target !== target);
    if (!outer || hidesNoData(change, mount, outer)) return [];
    return `${spec.Name} would get a new mount at ${target}, so it would no longer find the files that ${outer.source} has there. They are not deleted`;
  });
}

function hidesNoData(change: Change, mount: SpecMount, outer: NamedMount): boolean {
  const target = cleanPath(mount.Target);
  if (isScratchPath(target)) return true;
  if (mount.Type === 'tmpfs') return false;
  // This is how a compose file keeps the image's own folder, such as `node_modules`, inside a checkout.
  if (isAnonymousMount(mount)) return isBindPath(outer.source);
  const subpath = (mount.Type === 'volume' && mount.VolumeOptions?.Subpath) || '';
  const covered = cleanPath(`${outer.source}/${outer.subpath}/${target.slice(outer.target.length)}`);
  const isSameKind = isBindPath(mount.Source) === isBindPath(outer.source);
  if (isSameKind && cleanPath(`${mount.Source}/${subpath}`) === covered) return true;
  return mount.Type === 'bind' && isSingleFile(change, mount.Source);
}

/** Goes by the hosts that have the path. Elsewhere Docker would create a folder. */
function isSingleFile({ facts }: Change, path: string): boolean {
  if (isKernelOrSocketPath(path)) return true;
  const answers = facts?.volumes?.folders ?? [];
  const found = answers.flatMap(({ mounts }) => mounts.filter((one) => one.path === path));
  return found.length > 0 && found.every(({ isFile }) => isFile);
}

/** A rollback also takes back the settings that name a path, so only an unmounted volume counts. */
export const hiddenWritesGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, ({ held, spec }) => {
    // The rollback of a stack has one question for all its services.
    if (!held || spec === held.spec || change.stack) return null;
    const loss = hiddenWritesText(state, dataHiddenBy(state, held, spec));
    return loss && `the rollback of ${held.name} hides ${loss}`;
  });
