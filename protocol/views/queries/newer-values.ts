/** Finds the secrets and variables that services have got since the moment of their data (rule J10). */

import type { VolumeRewind } from '../../auction/standby/older-data.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { fileUses } from '../../model/files/uses.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import type { Release } from '../../model/services/releases/record.ts';
import { versionsOf } from '../../model/services/releases/versions.ts';
import { allVolumeFailovers } from '../../model/volumes/aside.ts';
import { servicesUsingVolume, slotVolumeNames } from '../../model/volumes/of-slot.ts';
import { dataRewindsOf } from '../../model/volumes/rewinds.ts';

const MAX_NAMED = 5;

/** `values`: such as `secret db_password` and `variable LOG_LEVEL`; `version`: the one of that moment */
function valuesSince(
  { releases, spec }: Service,
  since: Millis,
): { values: string[]; version: Release } | null {
  const version = versionsOf(releases).findLast(({ at }) => (at ?? 0) <= since);
  if (!version) return null;
  const [files, variables] = [fileUses({ TaskTemplate: version.task }), version.task.ContainerSpec.Env ?? []];
  const values = [
    ...fileUses(spec)
      .filter(({ kind, id }) => kind === 'secret' && files.every((one) => one.id !== id))
      .map(({ name }) => `secret ${name}`),
    ...(spec.TaskTemplate.ContainerSpec.Env ?? [])
      .filter((entry) => !variables.includes(entry))
      .map((entry) => `variable ${entry.split('=')[0]}`),
  ];
  return values.length > 0 ? { values, version } : null;
}

function servicesOfStacks(state: State, users: readonly Service[]): Service[] {
  const stacks = users.flatMap(({ stack }) => stack ?? []);
  return [...state.services.values()].filter(
    (one) => !isOneOff(one) && (users.includes(one) || stacks.includes(one.stack ?? '')),
  );
}

/** Warns before these volumes go back in time. */
export function newerValueWarnings(state: State, data: readonly VolumeRewind[]): string[] {
  const users = data.flatMap(({ volume }) => servicesUsingVolume(state, volume));
  const oldest = Math.min(...data.map(({ since }) => since));
  const values = servicesOfStacks(state, users).flatMap((one) => valuesSince(one, oldest)?.values ?? []);
  if (values.length === 0) return [];
  return [
    `that data is older than the present value of ${shortList([...new Set(values)].sort(), MAX_NAMED)}: if the data holds such a value, as with a password, change it there again, or go back with \`shoal rollback\``,
  ];
}

/**
 * Returns what a service has got since the moment to which the data of its stack went back. Null: nothing, or
 * the service was changed afterwards.
 */
export function valuesNewerThanData(state: State, service: Service) {
  const slots = servicesOfStacks(state, [service]).flatMap((one) => one.slots);
  const volumes = new Set(slots.flatMap((slot) => slotVolumeNames(state, slot)));
  const failovers = allVolumeFailovers(state).map(({ volume, since, stamp }) => ({
    volume,
    dataAt: since,
    at: hlcWall(stamp),
  }));
  const returns = [...volumes].flatMap((volume) => {
    const all = [...dataRewindsOf(state, volume), ...failovers.filter((one) => one.volume === volume)];
    const { at = 0, dataAt } = all.toSorted((a, b) => a.at - b.at).at(-1) ?? {};
    return dataAt && at > (versionsOf(service.releases).at(-1)?.at ?? 0) ? { volume, since: dataAt } : [];
  });
  const [oldest] = returns.sort((a, b) => a.since - b.since);
  const newer = oldest && valuesSince(service, oldest.since);
  return newer ? { ...oldest, version: newer.version, values: shortList(newer.values, MAX_NAMED) } : null;
}
