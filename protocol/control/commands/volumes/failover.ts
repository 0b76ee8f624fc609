/**
 * Plans the failover of a stack: which standbys become the data, which paused primaries resume, and what that
 * costs (rules D29, D30).
 */

import {
  hasStandby,
  isHealthyOnPrimary,
  refuseFailover,
  whyForceIsNeeded,
} from '../../../auction/standby/fail-over.ts';
import { volumesWithStandby } from '../../../auction/standby/info.ts';
import { hasVolumeLease } from '../../../auction/standby/lease.ts';
import { type VolumeSet, volumeSetsOf } from '../../../auction/standby/sets.ts';
import { standbyAgeMs } from '../../../auction/standby/standby-host.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { FailoverPlan } from '../../../base/contract/failovers.ts';
import { failure } from '../../../base/failures/errors.ts';
import { isSetAsideName } from '../../../base/formats/standby.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { hostName, liveHosts, sortedNames } from '../../../membership/verdict/view.ts';
import { findHost, isFailure, notFound } from '../../../model/services/find.ts';
import { ingressPortsOf } from '../../../model/services/parts.ts';
import { portKey } from '../../../model/services/published.ts';
import { failoverArgOfService, failoverArgOfVolume } from '../../../model/volumes/failover-name.ts';
import { undoneRestoreWarnings } from '../../../model/volumes/failovers.ts';
import { fenceSuccessors, seesLiveMajority } from '../../../model/volumes/fenced.ts';
import { handoverWriteRisk } from '../../../model/volumes/handover.ts';
import { volumeHome } from '../../../model/volumes/home.ts';
import { knownVolumeNames } from '../../../model/volumes/known.ts';
import { isVolumeUsedBy, servicesUsingVolume, volumeLabel } from '../../../model/volumes/of-slot.ts';
import {
  bestStandby,
  type KnownStandby,
  lostWritesText,
  type StandbySyncTimes,
  standbysOf,
} from '../../../model/volumes/standbys.ts';
import { hostsOpeningPortAfterMove } from '../../../network/overlay/port-hosts.ts';
import { newerValueWarnings } from '../../../views/queries/newer-values.ts';

/**
 * What happens to one set of volumes. `volume` stands for the set; `isResume`: `host` is its primary, and
 * lifts its fence.
 */
interface FailoverStep {
  volume: string;
  volumes: string[];
  host: HostId;
  isResume: boolean;
  danger: string | null;
}

const distinct = (texts: string[]): string[] => [...new Set(texts)];

/**
 * A volume that was added lately may have no standby yet, and a restored one may have left the lost primary.
 * Neither can stand for its set.
 */
function mainVolume(state: State, { volumes }: VolumeSet): string {
  const copied = volumes.filter((volume) => standbysOf(state, volume).length > 0);
  return copied.find((volume) => isPrimaryAway(state, volume)) ?? copied[0] ?? volumes[0] ?? '';
}

const isPrimaryAway = (state: State, volume: string): boolean =>
  !liveHosts(state).includes(volumeHome(state, volume) ?? state.self);

/**
 * Only the primary knows whether it has its lease. The other hosts on its side infer that from the hosts that
 * they reach.
 */
function isPaused(state: State, volume: string): boolean {
  if (volumeHome(state, volume) === state.self) return !hasVolumeLease(state, volume);
  const isHeirAway = fenceSuccessors(state, volume).some((host) => !liveHosts(state).includes(host));
  return isHeirAway && !isPrimaryAway(state, volume) && !seesLiveMajority(state);
}

/**
 * `wanted`: the host that the operator has named. `chosen`: the host of an earlier set, since a stack should
 * stay together unless that loses more.
 */
function stepFor(state: State, set: VolumeSet, wanted?: HostId, chosen?: HostId): FailoverStep | Failure {
  const { volumes } = set;
  const volume = mainVolume(state, set);
  const primary = volumeHome(state, volume) ?? state.self;
  if (isPaused(state, volume) && (wanted ?? primary) === primary) {
    const heirs = fenceSuccessors(state, volume).map((host) => hostName(state, host));
    const danger = `if ${heirs.join(' or ')} is only disconnected and takes over, both hosts accept writes, and those on ${hostName(state, primary)} are set aside when the hosts reconnect`;
    return { volume, volumes, host: primary, isResume: true, danger };
  }
  const best = bestStandby(state, volume);
  const isChosenFit = standbysOf(state, volume).some(
    (one) =>
      one.host === chosen &&
      one.lostMs <= (best?.lostMs ?? 0) &&
      refuseFailover(state, set, volume, one.host) === null,
  );
  const host = wanted ?? (isChosenFit ? chosen : best?.host);
  if (host === undefined)
    return failure(
      'UNREACHABLE',
      `no host that answers has a standby copy of ${volume}: wait for ${hostName(state, primary)}, or look for a backup with \`shoal backups\``,
    );
  const refusal = refuseFailover(state, set, volume, host);
  return refusal ?? { volume, volumes, host, isResume: false, danger: whyForceIsNeeded(state, set, host) };
}

/**
 * Chooses the sets whose primary is away or paused. Only if there are none, it chooses those whose tasks fail
 * on a live primary.
 */
function setsInNeed(state: State, sets: VolumeSet[]): VolumeSet[] {
  const stuck = sets.filter((set) => {
    const volume = mainVolume(state, set);
    return isPrimaryAway(state, volume) || isPaused(state, volume);
  });
  if (stuck.length > 0) return stuck;
  const failing = sets.filter((set) => !isHealthyOnPrimary(state, set, mainVolume(state, set)));
  return failing.length > 0 ? failing : sets;
}

/**
 * Returns the span of writes that a failover would lose. The row of a current standby only bounds its age, so
 * its host's answer is preferred, as in `shoal volume ls`.
 */
function lossWith(state: State, standby: KnownStandby, takenAt: number | undefined): number {
  if (takenAt === undefined || !standby.isCurrent || standby.isFinal) return standby.lostMs;
  return Math.max(1, standbyAgeMs(state, { from: standby.from, takenAt }));
}

function costOf(state: State, stack: string, steps: FailoverStep[], times: StandbySyncTimes): string {
  const hostsOf = (some: FailoverStep[]) =>
    distinct(some.map(({ host }) => hostName(state, host))).join(' and ');
  const taken = steps.filter(({ isResume }) => !isResume);
  const resumed = steps.filter(({ isResume }) => isResume);
  const copies = taken.flatMap(({ volumes, host }) =>
    volumes.flatMap((volume) =>
      standbysOf(state, volume)
        .filter((one) => one.host === host)
        .map((one) => ({ ...one, volume, lostMs: lossWith(state, one, times.get(host)?.get(volume)) })),
    ),
  );
  const parts = resumed.length > 0 ? [`${stack} resumes on ${hostsOf(resumed)} without fencing`] : [];
  if (taken[0]) {
    const loss = lostWritesText(state, taken[0].volume, Math.max(...copies.map(({ lostMs }) => lostMs)));
    const volumes = taken.flatMap((step) => step.volumes).join(', ');
    parts.push(`${stack} fails over to ${hostsOf(taken)}, and loses ${loss}, in ${volumes}`);
  }
  const moments = copies.map(({ volume, isCurrent, lostMs, takenAt }) => ({
    volume,
    since: isCurrent ? state.wall - lostMs : takenAt,
    until: Number.POSITIVE_INFINITY,
  }));
  return [...parts, ...undoneRestoreWarnings(state, moments), ...newerValueWarnings(state, moments)].join(
    '; ',
  );
}

/** A port follows the data to another site (rule E1). */
function openedPortNotes(state: State, stack: string, target: HostId): string[] {
  const services = [...state.services.values()].filter((one) => failoverArgOfService(one) === stack);
  return services.flatMap(({ name, spec }) =>
    ingressPortsOf(spec).flatMap((port) => {
      const hosts = sortedNames(state, hostsOpeningPortAfterMove(state, spec, port, target));
      return hosts.length > 0 ? `port ${portKey(port)} of ${name} opens on ${shortList(hosts)}` : [];
    }),
  );
}

function notesOf(state: State, stack: string, steps: FailoverStep[]): string[] {
  const taken = steps.filter(({ isResume }) => !isResume);
  if (taken.length === 0) return [];
  const notes = taken.flatMap(({ volume, host, danger }) => {
    const faults = standbysOf(state, volume).flatMap((one) => (one.host === host && one.fault) || []);
    if (danger !== null || !isPrimaryAway(state, volume)) return faults;
    return faults.concat(handoverWriteRisk(state, volume, host).text ?? []);
  });
  const others = knownVolumeNames(state)
    .filter((volume) => failoverArgOfVolume(state, volume) === stack && !isSetAsideName(volume))
    .filter(
      (volume) =>
        volumeHome(state, volume) !== null && !taken.some(({ volumes }) => volumes.includes(volume)),
    );
  const left = others.filter((volume) => isPrimaryAway(state, volume));
  const current = others.filter((volume) => !left.includes(volume));
  const awaited = left.filter((volume) =>
    servicesUsingVolume(state, volume).some((one) => isVolumeUsedBy(state, one, volume)),
  );
  const listed = (names: string[]): string => names.map((name) => volumeLabel(state, name)).join(', ');
  if (awaited.length > 0) notes.push(`the tasks that use ${listed(awaited)} go on waiting for their data`);
  if (current.length > 0)
    notes.push(`the data in ${listed(current)} does not go back in time, so it may not match the rest`);
  return [...notes, ...taken.flatMap(({ host }) => openedPortNotes(state, stack, host))];
}

/**
 * A set that cannot fail over does not hold the others back, unless the operator has named a host without its
 * standby.
 */
export function planFailover(
  state: State,
  stack: string,
  to?: string,
  times: StandbySyncTimes = new Map(),
): { plan: FailoverPlan; steps: FailoverStep[] } | Failure {
  const wanted = to === undefined ? undefined : findHost(state, to);
  if (isFailure(wanted)) return wanted;
  const copied = volumesWithStandby(state).filter((volume) => failoverArgOfVolume(state, volume) === stack);
  if (copied.length === 0)
    return stackHasNoneRefusal(
      state,
      stack,
      'has no standby copies: `shoal backups` shows whether it has a backup',
    );
  const steps: FailoverStep[] = [];
  const refusals: Failure[] = [];
  for (const set of setsInNeed(state, volumeSetsOf(state, copied))) {
    const step = stepFor(state, set, wanted, steps[0]?.host);
    if (!isFailure(step)) steps.push(step);
    else if (wanted !== undefined && !hasStandby(state, mainVolume(state, set), wanted)) return step;
    else refusals.push(step);
  }
  if (steps.length === 0) return refusals[0]!;
  const plan = {
    cost: costOf(state, stack, steps, times),
    danger: distinct(steps.flatMap(({ danger }) => danger ?? [])).join('; ') || null,
    volumes: steps.flatMap(({ volumes, host }) =>
      volumes.map((name) => ({ name, host: hostName(state, host) })),
    ),
    setAside: [],
    notes: distinct([...refusals.map(({ message }) => message), ...notesOf(state, stack, steps)]),
  };
  return { plan, steps };
}

/** Says that a stack `lacks` something, or that there is no such stack. */
export function stackHasNoneRefusal(state: State, stack: string, lacks: string): Failure {
  const names = distinct([...state.services.values()].map(failoverArgOfService));
  return names.includes(stack) ? failure('NOT_FOUND', `${stack} ${lacks}`) : notFound('stack', stack, names);
}
