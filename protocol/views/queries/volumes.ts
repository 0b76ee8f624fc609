/** Describes volumes for operators: where their data is, and which services use it. */

import { standbyInfoOf } from '../../auction/standby/info.ts';
import type { VolumeInfo } from '../../base/contract/api.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { StandbyInfo } from '../../base/contract/standby.ts';
import { failure } from '../../base/failures/errors.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { failoverModeOf } from '../../base/formats/standby.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { isoText } from '../../base/time.ts';
import { hostName, hostState } from '../../membership/verdict/view.ts';
import { findService, isFailure, notFound } from '../../model/services/find.ts';
import { anonymousDataOf } from '../../model/volumes/anonymous-data.ts';
import { awaitsSetAside, type SetAsideVolume, setAsideVolumeNamed } from '../../model/volumes/aside.ts';
import {
  copiesOf,
  copyLeftBehindAt,
  homeChosenAt,
  homeWithData,
  mayCopyHaveDiverged,
  volumeHome,
} from '../../model/volumes/home.ts';
import { isOnEachHost, knownVolumeNames } from '../../model/volumes/known.ts';
import { lostHostName } from '../../model/volumes/lost.ts';
import {
  anonymousUseOf,
  isRemoteVolume,
  isVolumeOfSource,
  isVolumeUsedBy,
  servicesUsingVolume,
  volumeDrivers,
  volumeSources,
} from '../../model/volumes/of-slot.ts';
import { hasLostHome, recoveriesOf } from '../../model/volumes/recoveries.ts';
import {
  partialRevertWarnings,
  setAsideOriginAndTime,
  volumesSetAsideWith,
} from '../../model/volumes/way-back.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { fallbacksMounting, fallbacksNeeding } from './fallback-data.ts';
import { olderDataWarnings } from './lost-jobs.ts';

/** Volumes that have data, or a host that is to create them. */
export const listVolumes = (state: State): VolumeInfo[] =>
  knownVolumeNames(state)
    .map((name) => volumeInfo(state, name))
    .filter(({ host, copies, lostOn }) => host !== null || copies.length > 0 || lostOn !== undefined);

/** Names the volumes that a service's name, or the beginning of an anonymous volume's name, may mean. */
export function noSuchVolume(state: State, name: string): Failure {
  const all = listVolumes(state);
  const service = findService(state, name);
  const meant = all.filter((one) =>
    isFailure(service) ? one.unnamed && one.name.startsWith(name) : one.usedBy.includes(service.name),
  );
  if (meant.length === 0)
    return notFound(
      'volume',
      name,
      all.map((one) => one.name),
    );
  const names = meant.map((one) => (one.unnamed ? `${one.name} (${one.unnamed.path})` : one.name));
  const advice = isFailure(service) ? 'give its whole name' : 'that is a service, so name one of its volumes';
  return failure('NOT_FOUND', `no such volume: ${name}: ${advice}: ${shortList(names, 5)}`);
}

export function volumeInfo(state: State, name: string): VolumeInfo {
  const users = servicesUsingVolume(state, name);
  // A release that waits needs its volumes too, so `volume prune` must leave them (rule C27).
  const awaiting = [...state.services.values()].filter(
    ({ next }) => next?.spec && volumeSources(next.spec).some((source) => isVolumeOfSource(source, name)),
  );
  const fallbacks = fallbacksMounting(state, name);
  const mounting = users.filter((service) => isVolumeUsedBy(state, service, name));
  const returning = fallbacksNeeding(state, name);
  const isEverywhere = isOnEachHost(state, name);
  const former = lostHostName(state, name);
  const home = isEverywhere || former !== null ? null : volumeHome(state, name);
  const found = former === null ? homeWithData(state, name) : null;
  const copies = copiesOf(state, name).map(({ row, body }) => ({ host: row.group, since: body.since }));
  // A copy that was found is recorded by its host once a task runs there.
  if (found !== null && !copies.some(({ host }) => host === found))
    copies.push({ host: found, since: homeChosenAt(state, name) });
  const use = anonymousUseOf(state, name);
  const isData =
    use && users.some((one) => anonymousDataOf(state, one, use.slot).some(({ volume }) => volume === name));
  const aside = setAsideVolumeNamed(state, name);
  const standby = standbyInfoOf(state, name);
  return {
    name,
    host: home === null ? null : hostName(state, home),
    hostId: home,
    services: [...new Set([...users, ...awaiting, ...fallbacks])].map((service) => service.name).sort(),
    usedBy: [...new Set([...mounting, ...returning].map((service) => service.name))].sort(),
    isRemote: isRemoteVolume(state, name),
    ...(former !== null && { lostOn: former }),
    ...(use && {
      unnamed: {
        task: use.task,
        path: use.path,
        isFormer: use.isFormer,
        ...(isData && { isDatabase: true }),
      },
    }),
    ...(aside && { aside: { of: aside.of, kind: aside.kind, at: isoText(aside.at) } }),
    ...(aside && { revert: revertOf(state, aside) }),
    ...(users.length > 0 && hasLostHome(state, name) && { recoveries: recoveriesOf(state, name) }),
    copies: copies.map(({ host, since }) => ({
      host: hostName(state, host),
      hostId: host,
      state: isRemovedHost(state.table, host) ? 'left' : hostState(state, host),
      since: isoText(since),
      isUsed: isEverywhere || host === home,
      ...(!isEverywhere &&
        home !== null &&
        host !== home && { unusedSince: isoText(Math.max(since, copyLeftBehindAt(state, name, host))) }),
      ...(awaitsSetAside(state, name, host) && { hasLostWrites: true as const }),
      ...(home !== null && mayCopyHaveDiverged(state, name, host) && { mayHaveOwnWrites: true as const }),
      bytes: null,
    })),
    ...(standby && { standby: describeStandby(standby) }),
  };
}

const describeStandby = ({
  settings,
  isLate,
  why,
  copies,
}: StandbyInfo): NonNullable<VolumeInfo['standby']> => ({
  wanted: settings?.copies ?? 0,
  everyMs: settings?.everyMs ?? null,
  failover: failoverModeOf(settings),
  isLate,
  why,
  copies: copies.map(({ host, hostId, state, stage, takenAt, fault }) => ({
    host,
    hostId,
    state,
    stage,
    ...(fault !== null && { fault }),
    takenAt: takenAt === null || stage === 'current' ? null : isoText(takenAt),
  })),
});

/** Returns the volumes with data that no service would use once `services` are removed. */
export function volumesOrphanedBy(state: State, services: readonly { id: string }[]): string[] {
  const removed = new Set(services.map(({ id }) => id));
  return knownVolumeNames(state).filter((name) => {
    const users = [...servicesUsingVolume(state, name), ...fallbacksMounting(state, name)];
    const hasData =
      copiesOf(state, name).length > 0 ||
      (homeWithData(state, name) !== null && lostHostName(state, name) === null);
    return hasData && users.length > 0 && users.every(({ id }) => removed.has(id));
  });
}

/**
 * Returns those of `volumes` whose files no command deletes: they are in a folder of a host, or on a file
 * server.
 */
export const undeletableVolumes = (state: State, volumes: readonly string[]): string[] =>
  volumes.filter(
    (name) =>
      isBindPath(name) ||
      [...servicesUsingVolume(state, name), ...fallbacksNeeding(state, name)].some(({ spec }) =>
        volumeDrivers(spec).some(
          ([source, made]) => isVolumeOfSource(source, name) && made?.options['device'] !== undefined,
        ),
      ),
  );

function revertOf(state: State, aside: SetAsideVolume): NonNullable<VolumeInfo['revert']> {
  const all = volumesSetAsideWith(state, aside);
  const data = all.map(setAsideOriginAndTime);
  const volumes = all.map(({ of }) => of).sort();
  return { volumes, warnings: [...partialRevertWarnings(state, volumes), ...olderDataWarnings(state, data)] };
}
