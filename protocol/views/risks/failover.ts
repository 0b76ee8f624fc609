/** Finds the volumes whose failover cannot happen, or allows two writers (rules F7, F8). */

import { standbyOf } from '../../auction/standby/info.ts';
import { askedVolumes, setsOf, type VolumeSet } from '../../auction/standby/sets.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { presentHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import type { Service } from '../../model/services/read.ts';
import { planOf } from '../../model/volumes/standbys.ts';

/** With fewer hosts, those that survive the primary are no majority. */
const MIN_HOSTS = 3;

function automaticSets(state: State, services: readonly Service[]): VolumeSet[] {
  const asked = services.flatMap((service) => askedVolumes(state, service));
  return setsOf(state, asked).filter(({ settings }) => settings?.isAuto);
}

/** A volume without any standby host has a problem instead. */
function canFailOver(state: State, volume: string): boolean {
  if (presentHosts(state).length < MIN_HOSTS) return false;
  const standbyHosts = planOf(state, volume)?.keepers ?? [];
  return standbyHosts.length === 0 || standbyHosts.some((host) => isOperator(state, host));
}

export const volumesWithoutFailover = (state: State, services: readonly Service[]): string[] =>
  automaticSets(state, services)
    .flatMap(({ volumes }) => volumes)
    .filter((volume) => !canFailOver(state, volume));

export const unfencedVolumes = (state: State, services: readonly Service[]): string[] =>
  automaticSets(state, services)
    .flatMap(({ volumes, settings }) => (settings?.isFenced ? [] : volumes))
    .filter((volume) => canFailOver(state, volume));

/** A first copy that is late is a problem instead. */
export function volumesInFirstSync(state: State, services: readonly Service[]): string[] {
  return services
    .flatMap((service) => askedVolumes(state, service))
    .filter((volume) => {
      const { isLate = false, copies = [] } = standbyOf(state, volume) ?? {};
      return !isLate && copies.length > 0 && copies.every(({ stage }) => stage === 'first');
    });
}

/** Call this before the hosts leave or are removed. */
export function endedFailoverNotes(state: State, leaving: readonly HostId[]): string[] {
  const hosts = presentHosts(state);
  const staying = hosts.filter((host) => !leaving.includes(host));
  if (hosts.length < MIN_HOSTS || staying.length >= MIN_HOSTS) return [];
  const sets = automaticSets(state, [...state.services.values()]);
  if (sets.length === 0) return [];
  const volumes = sets.flatMap((set) => set.volumes).sort();
  const isFenced = sets.some(({ settings }) => settings?.isFenced);
  const ended = isFenced ? 'automatic failover and fencing are' : 'automatic failover is';
  return [
    `${ended} now off for ${fewOf(volumes, 5)}, since fewer than three hosts are left: add one with \`shoal host add USER@HOST\``,
  ];
}
