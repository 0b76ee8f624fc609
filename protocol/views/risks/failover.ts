/** Finds the volumes whose failover cannot happen, or allows two writers (rules F7, F8). */

import { standbyInfoOf } from '../../auction/standby/info.ts';
import { type VolumeSet, volumeSetsOf, volumesWantingStandby } from '../../auction/standby/sets.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { expectedShutdown } from '../../membership/verdict/shutdown.ts';
import { hostState, presentHosts, sortedNames } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import type { Service } from '../../model/services/read.ts';
import { seesLiveMajority } from '../../model/volumes/fenced.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { standbyPlan } from '../../model/volumes/standbys.ts';
import { hostRemovalAdvice } from '../problems/host-replaced.ts';

/** With fewer hosts, those that survive the primary are no majority. */
const MIN_HOSTS = 3;
const ADD_HOST = 'shoal host add USER@HOST';

function automaticSets(state: State, services: readonly Service[]): VolumeSet[] {
  const asked = services.flatMap((service) => volumesWantingStandby(state, service));
  return volumeSetsOf(state, asked).filter(({ settings }) => settings?.isAuto);
}

/** A volume without any standby host has a problem instead. */
function canFailOver(state: State, volume: string): boolean {
  if (presentHosts(state).length < MIN_HOSTS) return false;
  const standbyHosts = standbyPlan(state, volume)?.keepers ?? [];
  return standbyHosts.length === 0 || standbyHosts.some((host) => isOperator(state, host));
}

/** These hosts count as members, but not towards a majority. One that reboots is back soon. */
const downHosts = (state: State): HostId[] =>
  presentHosts(state)
    .filter((host) => ['failed', 'stalled', 'agent-down'].includes(hostState(state, host)))
    .filter((host) => !expectedShutdown(state, host));

/**
 * True if the hosts that would survive the primary are no majority. A primary that is down already is a
 * problem instead.
 */
function lacksMajority(state: State, volume: string): boolean {
  const down = downHosts(state);
  if (down.includes(volumeHome(state, volume) ?? state.self)) return false;
  const members = presentHosts(state).length;
  const survivors = members - down.length - 1;
  return 2 * survivors <= members;
}

function majorityAdvice(state: State): string {
  const down = downHosts(state);
  const repair = `bring ${shortList(sortedNames(state, down), 5)} back`;
  // A minority that removes the other hosts could become a second majority.
  if (!seesLiveMajority(state)) return repair;
  const isTooSmall = presentHosts(state).length - down.length < MIN_HOSTS;
  const addition = isTooSmall ? `add a host with \`${ADD_HOST}\`, then ` : '';
  return `${repair}; if ${down.length > 1 ? 'they are' : 'it is'} gone for good, ${addition}${hostRemovalAdvice(state, down)}`;
}

export const autoFailoverOffRisk = {
  subjects: (state: State, services: readonly Service[]): string[] =>
    automaticSets(state, services)
      .flatMap(({ volumes }) => volumes)
      .filter((volume) => !canFailOver(state, volume) || lacksMajority(state, volume)),
  text(listed: string, state: State, volumes: string[]): string {
    if (!volumes.some((volume) => canFailOver(state, volume)))
      return `automatic failover and fencing are off for ${listed}, since they need three hosts and a standby on an operator host`;
    const down = shortList(sortedNames(state, downHosts(state)), 5);
    return `${listed} cannot fail over automatically: with ${down} down, losing one more host leaves no majority`;
  },
  fix: (volumes: string[], state: State): string =>
    volumes.some((volume) => canFailOver(state, volume)) ? majorityAdvice(state) : ADD_HOST,
};

export const unfencedVolumes = (state: State, services: readonly Service[]): string[] =>
  automaticSets(state, services)
    .flatMap(({ volumes, settings }) => (settings?.isFenced ? [] : volumes))
    .filter((volume) => canFailOver(state, volume));

/** A first copy that is late is a problem instead. */
export function volumesInFirstSync(state: State, services: readonly Service[]): string[] {
  return services
    .flatMap((service) => volumesWantingStandby(state, service))
    .filter((volume) => {
      const { isLate = false, copies = [] } = standbyInfoOf(state, volume) ?? {};
      return !isLate && copies.length > 0 && copies.every(({ stage }) => stage === 'first');
    });
}

/** Call this before the hosts leave or are removed. */
export function failoverLostOnLeaveNotes(state: State, leaving: readonly HostId[]): string[] {
  const hosts = presentHosts(state);
  const staying = hosts.filter((host) => !leaving.includes(host));
  if (hosts.length < MIN_HOSTS || staying.length >= MIN_HOSTS) return [];
  const sets = automaticSets(state, [...state.services.values()]);
  if (sets.length === 0) return [];
  const volumes = sets.flatMap((set) => set.volumes).sort();
  const isFenced = sets.some(({ settings }) => settings?.isFenced);
  const ended = isFenced ? 'automatic failover and fencing are' : 'automatic failover is';
  return [
    `${ended} now off for ${shortList(volumes, 5)}, since fewer than three hosts are left: add one with \`${ADD_HOST}\``,
  ];
}
