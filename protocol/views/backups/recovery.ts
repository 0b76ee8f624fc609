/** Plans the recovery of a stack: which data each lost volume gets, and on which host (rule D20). */

import { preferredSite } from '../../auction/placement/stack-site.ts';
import { tasksTiedToVolume, whyCannotRunVolumeTasks } from '../../auction/placement/volume-users.ts';
import { specifiedSlots } from '../../auction/slots/slots.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf } from '../../membership/verdict/sites.ts';
import { hostName, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { fallbackCopyHost } from '../../model/volumes/advice.ts';
import type { AnonymousVolumeRecord } from '../../model/volumes/anonymous.ts';
import { failoverArgOfService } from '../../model/volumes/failover-name.ts';
import { refuseHandover } from '../../model/volumes/handover.ts';
import { volumeHome } from '../../model/volumes/home.ts';
import { lostHostName } from '../../model/volumes/lost.ts';
import {
  anonymousUseOf,
  foldersReadBy,
  isRemoteVolume,
  slotVolumeNames,
} from '../../model/volumes/of-slot.ts';
import {
  hasLostHome,
  lostCompanionVolumes,
  type RecoverySource,
  recoveriesOf,
  recoverySourcesOf,
} from '../../model/volumes/recoveries.ts';
import { rowIds } from '../../rows/records/table.ts';
import { volumeNameOfRowId } from '../../rows/records/volume.ts';
import { rateByCompanions } from './companions.ts';

export type RecoveryStep = RecoverySource & { volume: string };

export interface StackRecovery {
  /** each list has volumes that must be on one host */
  groups: RecoveryStep[][];
  /** `lacking`: the volume without usable data that keeps this one waiting, which may be itself */
  waiting: { volume: string; lacking: string }[];
  /** the anonymous volumes that tasks wait for, and that have no copy */
  empty: AnonymousVolumeRecord[];
}

const servicesOf = (state: State, stack: string): Service[] =>
  [...state.services.values()].filter((one) => failoverArgOfService(one) === stack);

function volumesOf(state: State, stack: string): string[] {
  const names = servicesOf(state, stack).flatMap((service) => [
    ...specifiedSlots(state, service).flatMap((slot) => slotVolumeNames(state, slot)),
    ...foldersReadBy(state, service),
  ]);
  return [...new Set(names)].filter((name) => !isRemoteVolume(state, name)).sort();
}

/** Lists the lost volumes of a stack, and those of other stacks that must be on one host with them. */
export function lostVolumesOfStack(state: State, stack: string): string[] {
  const own = volumesOf(state, stack).filter(
    (name) => hasLostHome(state, name) || lostHostName(state, name) !== null,
  );
  return [...new Set(own.flatMap((name) => [name, ...lostCompanionVolumes(state, name)]))];
}

/** Refuses while a host that does not answer may still be writing what the recovery is for (rule D30). */
export function refuseRecovery(state: State, stack: string): Failure | null {
  const lost = lostVolumesOfStack(state, stack);
  const volumes = lost.length > 0 ? lost : volumesOf(state, stack);
  return volumes.flatMap((volume) => refuseHandover(state, volume, state.self) ?? [])[0] ?? null;
}

/** True if there is data that a recovery cannot use now, such as a backup for which no host suits. */
function hasDataOutOfReach(state: State, volume: string): boolean {
  const usable = recoverySourcesOf(state, volume);
  return recoveriesOf(state, volume)
    .filter(({ until, isRejected }) => until !== null && !isRejected)
    .some(({ kind, host }) => !usable.some((one) => one.kind === kind && one.host === host));
}

/** Returns an anonymous volume without sources if its task would start empty, and gives up no other data. */
function emptiable(state: State, volume: string): AnonymousVolumeRecord[] {
  const use = anonymousUseOf(state, volume);
  const host = volumeHome(state, volume);
  const isAlone =
    host !== null && hasLostHome(state, volume) && fallbackCopyHost(state, volume, host) === undefined;
  return use && isAlone && !hasDataOutOfReach(state, volume) ? [{ ...use, host }] : [];
}

/** Keeps the options whose steps have the highest rating together. */
function bestOf(options: RecoveryStep[][], rate: (step: RecoveryStep) => number | boolean): RecoveryStep[][] {
  const totals = options.map((steps) => steps.reduce((sum, step) => sum + Number(rate(step)), 0));
  return options.filter((_, at) => totals[at] === Math.max(...totals));
}

/** Lists what these volumes would get on each of the hosts with the newest data for all of them. */
function newestOptions(
  state: State,
  volumes: string[],
  sourcesOf: (volume: string) => RecoverySource[],
): RecoveryStep[][] {
  const stepsOn = (host: HostId): RecoveryStep[] =>
    volumes.flatMap((volume) => {
      const source = sourcesOf(volume).find((one) => one.host === host);
      return source ? { ...source, volume } : [];
    });
  const hosts = liveHosts(state).toSorted((a, b) => (hostName(state, a) < hostName(state, b) ? -1 : 1));
  const whole = hosts.map(stepsOn).filter((steps) => steps.length === volumes.length);
  return bestOf(
    bestOf(whole, ({ until }) => until ?? 0),
    ({ kind }) => kind !== 'backup',
  );
}

/** Chooses a host for each group among those with equal data, and keeps the stack together (rule D32). */
function chooseHosts(state: State, choices: RecoveryStep[][][]): RecoveryStep[][] {
  const chosen: RecoveryStep[][] = [];
  const homeOf = (name: string): HostId | null =>
    chosen.flat().find(({ volume }) => volume === name)?.host ?? volumeHome(state, name);
  // Data on a host leaves little choice, so the backups follow it.
  for (const options of choices.toSorted((a, b) => a.length - b.length)) {
    const { volume } = options[0]![0]!;
    const users = tasksTiedToVolume(state, volume);
    const rate = rateByCompanions(state, volume, homeOf);
    const able = bestOf(options, ({ host }) => whyCannotRunVolumeTasks(state, host, users) === null);
    const near = bestOf(able, ({ host }) => rate(host));
    const sites = users.map(({ service }) => preferredSite(state, service));
    const atSite = bestOf(near, ({ host }) => sites.includes(confirmedSiteOf(state, host)));
    const free = bestOf(atSite, ({ setsAside }) => !setsAside);
    const homes = rowIds(state.table, 'volume').map((id) => homeOf(volumeNameOfRowId(id)));
    chosen.push(bestOf(free, ({ host }) => -homes.filter((home) => home === host).length)[0]!);
  }
  return chosen;
}

/**
 * `known`: the sources of each lost volume as hosts and repositories have just reported them, the newest
 * first. It lacks a volume whose backup could not be read. By default the rows tell.
 */
export function planRecovery(
  state: State,
  stack: string,
  known?: ReadonlyMap<string, RecoverySource[]>,
): StackRecovery {
  const lost = lostVolumesOfStack(state, stack);
  const sources = known ?? new Map(lost.map((volume) => [volume, recoverySourcesOf(state, volume)]));
  const sourcesOf = (volume: string): RecoverySource[] => sources.get(volume) ?? [];
  const choices: RecoveryStep[][][] = [];
  const waiting: StackRecovery['waiting'] = [];
  const empty: AnonymousVolumeRecord[] = [];
  const open = new Set(lost);
  for (const first of open) {
    const tied = [first, ...lostCompanionVolumes(state, first)];
    for (const volume of tied) open.delete(volume);
    const bare = tied.flatMap((volume) =>
      sources.get(volume)?.length === 0 ? emptiable(state, volume) : [],
    );
    const volumes = tied.filter((volume) => bare.every((one) => one.volume !== volume));
    const options = newestOptions(state, volumes, sourcesOf);
    // A task cannot run on a part of its volumes, and would not even if the lost host returned.
    const lacking = volumes.find((volume) => sourcesOf(volume).length === 0) ?? first;
    if (options.length > 0) empty.push(...bare);
    if (volumes.length === 0) continue;
    if (options.length > 0) choices.push(options);
    else
      for (const volume of volumes)
        waiting.push({ volume, lacking: sourcesOf(volume).length === 0 ? volume : lacking });
  }
  // Problems are listed each second, and name no host.
  const groups = known ? chooseHosts(state, choices) : choices.map(([steps]) => steps!);
  return { groups, waiting, empty };
}
