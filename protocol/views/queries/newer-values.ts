/** Finds the secrets and variables that services have got since the moment of their data (rule J10). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import type { VolumeRewind } from '../../auction/standby/older-data.ts';
import { dependsOn, stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Fix } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hlcOfStamp, hlcWall, type Millis } from '../../base/time.ts';
import { createRestoreOffer } from '../../base/words/restore.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import { formatUtc } from '../../base/words/volume-info.ts';
import { fileUses } from '../../model/files/uses.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import type { Release } from '../../model/services/releases/record.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { versionsOf } from '../../model/services/releases/versions.ts';
import { isDatabasePath } from '../../model/volumes/anonymous.ts';
import { allVolumeFailovers } from '../../model/volumes/aside.ts';
import {
  servicesUsingVolume,
  slotVolumeNames,
  sourcesByTarget,
  volumeLabel,
} from '../../model/volumes/of-slot.ts';
import { dataRewindsOf } from '../../model/volumes/rewinds.ts';
import { stackBackupBefore } from '../../model/volumes/saved.ts';
import { sourcesHiddenBy } from './fallback-data.ts';

const MAX_NAMED = 5;

interface NewerValues extends VolumeRewind {
  service: Service;
  /** such as `secret db_password` and `variable LOG_LEVEL` */
  values: string[];
  /** the version of that moment, unless the history has dropped it */
  version: Release | undefined;
}

function valuesSince({ releases, spec }: Service, since: Millis): Pick<NewerValues, 'values' | 'version'> {
  const versions = versionsOf(releases);
  const version = versions.findLast(({ at }) => (at ?? 0) <= since);
  const known = version ?? versions.find(({ number }, at) => at === 0 && number > 1);
  if (!known) return { values: [], version };
  const [files, variables] = [fileUses({ TaskTemplate: known.task }), known.task.ContainerSpec.Env ?? []];
  const isNewer = (id: string): boolean =>
    version ? files.every((one) => one.id !== id) : hlcWall(hlcOfStamp(id)) > since;
  const values = [
    ...fileUses(spec)
      .filter(({ kind, id }) => kind === 'secret' && isNewer(id))
      .map(({ name }) => `secret ${name}`),
    ...(spec.TaskTemplate.ContainerSpec.Env ?? [])
      .filter((entry) => !variables.includes(entry))
      .map((entry) => `variable ${entry.split('=')[0]}`),
  ];
  if (!version && variables.length > 0) values.push(`variables from before version ${known.number}`);
  return { values, version };
}

const valuesOf = ({ spec }: Service): string[] => [
  ...fileUses(spec).map(({ kind, name }) => `${kind} ${name}`),
  ...(spec.TaskTemplate.ContainerSpec.Env ?? []).map((entry) => `variable ${entry.split('=')[0]}`),
];

/**
 * A value that a server shares with its clients, such as a password, is in the server's data, and not in
 * their uploads. Without such a server, any volume may hold it.
 */
function mayHoldValue(state: State, service: Service, volume: string, value: string): boolean {
  const holders = stackMates(state, service).filter((one) => valuesOf(one).includes(value));
  const isServer = (one: Service): boolean =>
    [...sourcesByTarget(one.spec).keys()].some(isDatabasePath) ||
    (one.dependsOn.length === 0 && holders.some((client) => dependsOn(client, one)));
  const servers = holders.filter(isServer);
  return servers.length === 0 || servicesUsingVolume(state, volume).some((one) => servers.includes(one));
}

/** Returns what a service has got since the oldest of this data that may hold such a value. */
function newerThan(state: State, service: Service, data: readonly VolumeRewind[]): NewerValues | undefined {
  for (const { volume, since } of data.toSorted((a, b) => a.since - b.since)) {
    const { values: all, version } = valuesSince(service, since);
    const values = all.filter((value) => mayHoldValue(state, service, volume, value));
    if (values.length > 0) return { service, volume, since, values, version };
  }
  return undefined;
}

/** The history has the way back that loses no data, and the backup has one that reaches further. */
function wayBack(state: State, { service, version, volume, since }: NewerValues): Fix[] {
  // A job would run its earlier version.
  if (isDeployJob(state, service)) return [];
  if (version && sourcesHiddenBy(state, service, withSetup(service.spec, version)).length === 0) {
    const back = rollbackFix({ type: 'service', name: service.name, to: version.number });
    return [{ ...back, does: 'goes back to the version and the values of that moment' }];
  }
  const { stack } = service;
  const backupAt = stack === null ? undefined : stackBackupBefore(state, stack, volume, since);
  if (stack === null || backupAt === undefined) return [];
  const back = createRestoreOffer(stack, { backupAt, volumes: 'its volumes' });
  return [{ ...back, does: `takes the data, versions and values of ${stack} back to its backup` }];
}

/** Clients come before the servers that they log in to. */
const waysBack = (state: State, all: readonly NewerValues[]): Fix[] =>
  all
    .toSorted((a, b) => b.service.dependsOn.length - a.service.dependsOn.length)
    .flatMap((one) => wayBack(state, one));

/** Warns before these volumes go back in time. */
export function newerValueWarnings(state: State, data: readonly VolumeRewind[]): string[] {
  const users = data.flatMap(({ volume }) => servicesUsingVolume(state, volume));
  const services = new Set(users.flatMap((user) => stackMates(state, user)));
  const newer = [...services]
    .filter((one) => !isOneOff(one))
    .flatMap((one) => newerThan(state, one, data) ?? []);
  if (newer.length === 0) return [];
  const listed = (names: string[]): string => shortList([...new Set(names)], MAX_NAMED);
  const values = listed(newer.flatMap((one) => one.values).sort());
  const commands = listed(waysBack(state, newer).map(({ command }) => `\`${command}\``));
  return [
    `that data is older than the present value of ${values}: if the data holds such a value, as with a password, change it there again${commands && `, or go back afterwards with ${commands}`}`,
  ];
}

/** Lists the data of a service's stack that has gone back in time since that service got its version. */
function rewindsSinceVersion(state: State, service: Service): VolumeRewind[] {
  const slots = stackMates(state, service).flatMap((one) => (isOneOff(one) ? [] : one.slots));
  const volumes = new Set(slots.flatMap((slot) => slotVolumeNames(state, slot)));
  const failovers = allVolumeFailovers(state).map(({ volume, since, stamp }) => ({
    volume,
    dataAt: since,
    at: hlcWall(stamp),
  }));
  return [...volumes].flatMap((volume) => {
    const all = [...dataRewindsOf(state, volume), ...failovers.filter((one) => one.volume === volume)];
    const { at = 0, dataAt } = all.toSorted((a, b) => a.at - b.at).at(-1) ?? {};
    return dataAt && at > (versionsOf(service.releases).at(-1)?.at ?? 0) ? { volume, since: dataAt } : [];
  });
}

/**
 * Returns what a service has got since the moment to which the data of its stack went back. Undefined:
 * nothing, or the service was changed afterwards.
 */
export const valuesNewerThanData = (state: State, service: Service): NewerValues | undefined =>
  newerThan(state, service, rewindsSinceVersion(state, service));

/**
 * Explains the failure of a service by its newer values. A gateway fails through its backends, so the values
 * of its stack count too, until that gets a new release.
 */
export function newerValuesCause(state: State, service: Service): { text: string; fixes: Fix[] } | null {
  if (rewindsSinceVersion(state, service).length === 0) return null;
  const own = valuesNewerThanData(state, service);
  const mates = stackMates(state, service).filter((one) => !one.isRollback && !isDeployJob(state, one));
  const isReleased = mates.some((one) => rewindsSinceVersion(state, one).length === 0);
  const ofMates = isReleased ? [] : mates.flatMap((one) => valuesNewerThanData(state, one) ?? []);
  const all = own ? [own] : ofMates;
  const [first] = all;
  if (!first) return null;
  const values = shortList([...new Set(all.flatMap((one) => one.values))], MAX_NAMED);
  const owners = shortList(all.map((one) => one.service.name).sort(), MAX_NAMED);
  return {
    text: `the data of ${volumeLabel(state, first.volume)} went back to ${formatUtc(first.since)}, and is older than the ${values} of ${owners}`,
    fixes: waysBack(state, all),
  };
}
