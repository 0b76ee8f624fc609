/**
 * Finds a change that still asks for a standby, but ties the volume's tasks to their host, so that they could
 * no longer fail over (rules F1, F2).
 */

import { standbySettingsOf, volumesWantingStandby } from '../../auction/standby/sets.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import type { State } from '../../base/state.ts';
import { presentHosts } from '../../membership/verdict/view.ts';
import { isGlobal, isOneOff } from '../../model/services/read.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { isVolumeOfSource, volumeSources } from '../../model/volumes/of-slot.ts';
import { standbyPlan } from '../../model/volumes/standbys.ts';
import { hostsMeetingConstraints } from '../../views/queries/platforms.ts';
import { type ChangeGuard, specsAfterChange } from './change.ts';

export const strandedStandbyGuard: ChangeGuard = (state, change) => {
  const services = [...state.services.values()];
  const [before, after] = [services.map(({ spec }) => spec), specsAfterChange(state, change)];
  return [...new Set(services.flatMap((service) => volumesWantingStandby(state, service)))]
    .flatMap((volume) => lossesOf(state, volume, tiedTo(before, volume), tiedTo(after, volume)))
    .map((text) => failure('BAD_SPEC', text));
};

/** Lists the services that fail over together with a volume, since they share it or each other's volumes. */
function tiedTo(all: readonly ServiceSpec[], volume: string): ServiceSpec[] {
  const movable = all.filter((spec) => !isGlobal(spec) && !isOneOff({ spec }));
  const usersOf = (name: string): ServiceSpec[] =>
    movable.filter((spec) => volumeSources(spec).some((source) => isVolumeOfSource(source, name)));
  const tied = new Set(usersOf(volume));
  // The loop also visits services that are added meanwhile.
  for (const spec of tied) for (const other of volumeSources(spec).flatMap(usersOf)) tied.add(other);
  return [...tied];
}

function lossesOf(state: State, volume: string, before: ServiceSpec[], after: ServiceSpec[]): string[] {
  const copies = standbyPlan(state, volume)?.keepers.length ?? 0;
  if (copies === 0 || after.every((spec) => standbySettingsOf(spec).size === 0)) return [];
  const had = before.flatMap(volumeSources);
  const folders = after
    .flatMap(volumeSources)
    .filter((source) => isBindPath(source) && !had.includes(source));
  const ofFolders = [...new Set(folders)].map(
    (folder) =>
      `${volume} could no longer fail over, since its tasks would also need ${folder}, which cannot have a standby: make that a volume, or read-only`,
  );
  const left = countStandbyHosts(state, volume, after);
  if (left >= Math.min(copies, countStandbyHosts(state, volume, before))) return ofFolders;
  const loss = left === 0 ? 'lose its standby' : `keep only ${left} of its ${copies} standby copies`;
  return [...ofFolders, `${volume} would ${loss}, since the new constraints rule out too many hosts`];
}

function countStandbyHosts(state: State, volume: string, specs: readonly ServiceSpec[]): number {
  const allowed = specs.map((spec) => hostsMeetingConstraints(state, spec).map(({ host }) => host));
  return presentHosts(state).filter(
    (host) => host !== volumeHome(state, volume) && allowed.every((hosts) => hosts.includes(host)),
  ).length;
}
