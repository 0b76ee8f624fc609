/** Describes volumes for operators: where their data is, and which services use it. */

import { standbyOf } from '../../auction/standby/info.ts';
import type { VolumeInfo } from '../../base/contract/api.ts';
import type { StandbyInfo } from '../../base/contract/standby.ts';
import { isFolder } from '../../base/formats/folder.ts';
import { failoverOf } from '../../base/formats/standby.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { hostName, hostState } from '../../membership/verdict/view.ts';
import { slotsWith } from '../../model/services/groups.ts';
import { isGlobal } from '../../model/services/read.ts';
import { databasesOf, keptInDrain } from '../../model/volumes/anonymous.ts';
import { asideOf, hasLostWrites, type SetAside } from '../../model/volumes/aside.ts';
import {
  copiesOf,
  filledHome,
  homeOf,
  homeSince,
  leftBehindAt,
  mayHaveOwnWrites,
} from '../../model/volumes/home.ts';
import { isOnEachHost, namesOfVolumes } from '../../model/volumes/known.ts';
import { lostOn } from '../../model/volumes/lost.ts';
import {
  anonymousUseOf,
  isOfSource,
  isRemoteVolume,
  isUsedBy,
  madeOf,
  sourcesOf,
  usersOf,
} from '../../model/volumes/of-slot.ts';
import { hasLostHome, recoveriesOf } from '../../model/volumes/recoveries.ts';
import { asideWith, dataIn, mismatchWarnings } from '../../model/volumes/way-back.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { lostWorkWarnings } from './lost-jobs.ts';

/** Volumes that have data, or a host that is to create them. */
export const listVolumes = (state: State): VolumeInfo[] =>
  namesOfVolumes(state)
    .map((name) => volumeInfo(state, name))
    .filter(({ host, copies, lostOn }) => host !== null || copies.length > 0 || lostOn !== undefined);

export function volumeInfo(state: State, name: string): VolumeInfo {
  const users = usersOf(state, name);
  // A release that waits needs its volumes too, so `volume prune` must leave them (rule C27).
  const awaiting = [...state.services.values()].filter(
    ({ next }) => next?.spec && sourcesOf(next.spec).some((source) => isOfSource(source, name)),
  );
  const isEverywhere = isOnEachHost(state, name);
  const former = lostOn(state, name);
  const home = isEverywhere || former !== null ? null : homeOf(state, name);
  const found = former === null ? filledHome(state, name) : null;
  const copies = copiesOf(state, name).map(({ row, body }) => ({ host: row.group, since: body.since }));
  // A copy that was found is recorded by its host once a task runs there.
  if (found !== null && !copies.some(({ host }) => host === found))
    copies.push({ host: found, since: homeSince(state, name) });
  const use = anonymousUseOf(state, name);
  const isAwaited = use && databasesOf(state, use.slot).some(({ volume }) => volume === name);
  const losesFiles =
    use?.isFormer === false &&
    use.holds !== 'nothing' &&
    !users.some(({ spec }) => isGlobal(spec)) &&
    slotsWith(state, use.slot).every((slot) => keptInDrain(state, slot).length === 0);
  const aside = asideOf(state, name);
  const standby = standbyOf(state, name);
  return {
    name,
    host: home === null ? null : hostName(state, home),
    hostId: home,
    services: [...new Set([...users, ...awaiting])].map((service) => service.name).sort(),
    usedBy: users
      .filter((service) => isUsedBy(state, service, name))
      .map((service) => service.name)
      .sort(),
    isRemote: isRemoteVolume(state, name),
    ...(former !== null && { lostOn: former }),
    ...(use && {
      unnamed: {
        task: use.task,
        path: use.path,
        isFormer: use.isFormer,
        ...(isAwaited && { isDatabase: true }),
        ...(losesFiles && { losesFiles: true }),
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
        host !== home && { unusedSince: isoText(Math.max(since, leftBehindAt(state, name, host))) }),
      ...(hasLostWrites(state, name, host) && { hasLostWrites: true as const }),
      ...(home !== null && mayHaveOwnWrites(state, name, host) && { mayHaveOwnWrites: true as const }),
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
  failover: failoverOf(settings),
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
export function volumesLeftBy(state: State, services: readonly { id: string }[]): string[] {
  const removed = new Set(services.map(({ id }) => id));
  return namesOfVolumes(state).filter((name) => {
    const users = usersOf(state, name);
    const hasData =
      copiesOf(state, name).length > 0 || (filledHome(state, name) !== null && lostOn(state, name) === null);
    return hasData && users.length > 0 && users.every(({ id }) => removed.has(id));
  });
}

/** Returns those of `volumes` whose files no command deletes: they are in a folder of a host, or on a file server. */
export const volumesOutside = (state: State, volumes: readonly string[]): string[] =>
  volumes.filter(
    (name) =>
      isFolder(name) ||
      usersOf(state, name).some(({ spec }) =>
        madeOf(spec).some(
          ([source, made]) => isOfSource(source, name) && made?.options['device'] !== undefined,
        ),
      ),
  );

function revertOf(state: State, aside: SetAside): NonNullable<VolumeInfo['revert']> {
  const all = asideWith(state, aside);
  const data = all.map(dataIn);
  const warnings = [...mismatchWarnings(state, all), ...lostWorkWarnings(state, data)];
  return { volumes: data.map(({ volume }) => volume).sort(), warnings };
}
