/**
 * Standbys and backups belong to the service, but name the volumes of its wanted version. An earlier version
 * gets them for the volumes that it has at the same paths (rule D20).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import {
  BACKUP_LABEL,
  FENCED_LABEL,
  MAX_SYNC_PAUSE_LABEL,
  STANDBY_LABEL,
} from '../../base/formats/labels.ts';
import { backupSettingsOf } from './backups.ts';
import { checkedMountsOf, driverOf } from './options/mounts.ts';

type Task = ServiceSpec['TaskTemplate'];

const STANDBY_LISTS = [
  { key: STANDBY_LABEL, separator: ';', nameEnd: /:[^:]*$/ },
  { key: FENCED_LABEL, separator: ',', nameEnd: /$/ },
  { key: MAX_SYNC_PAUSE_LABEL, separator: ',', nameEnd: /=[^=]*$/ },
];

const namedMountsOf = (task: Task) =>
  checkedMountsOf(task).flatMap((mount) => (mount.Type !== 'tmpfs' && mount.Source ? mount : []));

/** Pairs each source that only `present` has with the mount that `earlier` writes in its place. */
function replacedMounts(present: Task, earlier: Task) {
  const [now, before] = [namedMountsOf(present), namedMountsOf(earlier)];
  const added = now.filter(({ Source }) => before.every((old) => old.Source !== Source));
  const dropped = before.filter((old) => !old.ReadOnly && now.every(({ Source }) => old.Source !== Source));
  return added.flatMap(({ Source, Target }) =>
    dropped.filter((old) => old.Target === Target).map((old) => ({ from: Source, old })),
  );
}

function renameStandby(labels: Record<string, string>, from: string, to: string): void {
  for (const { key, separator, nameEnd } of STANDBY_LISTS) {
    const entries = labels[key]?.split(separator).map((entry) => entry.trim());
    const renamed = entries?.map((entry) =>
      entry.replace(nameEnd, '') === from ? to + entry.slice(from.length) : entry,
    );
    if (renamed) labels[key] = renamed.join(separator);
  }
}

function renameBackup(spec: ServiceSpec, labels: Record<string, string>, from: string, to: string): void {
  const all = backupSettingsOf({ ...spec, Labels: { ...labels } });
  if (all.every(({ volume }) => volume !== from)) return;
  const renamed = all.map((one) => (one.volume === from ? { ...one, volume: to } : one));
  labels[BACKUP_LABEL] = JSON.stringify(renamed);
}

/** Returns the specification with the labels that the containers of `earlier` need. */
export function withSafeguardsFor(spec: ServiceSpec, earlier: Task): ServiceSpec {
  const isGuarded = [STANDBY_LABEL, BACKUP_LABEL].some((key) => spec.Labels?.[key] !== undefined);
  const replaced = isGuarded ? replacedMounts(spec.TaskTemplate, earlier) : [];
  if (replaced.length === 0) return spec;
  const Labels = { ...spec.Labels };
  for (const { from, old } of replaced) {
    // Only a plain volume can have a standby or a backup of its own.
    if (old.Type !== 'volume' || driverOf(old)) continue;
    renameBackup(spec, Labels, from, old.Source);
    renameStandby(Labels, from, old.Source);
  }
  return { ...spec, Labels };
}
