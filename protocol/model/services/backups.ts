/** Reads the label `shoal.backup` of a service: a list of settings, as JSON. */

import type { BackupSettings } from '../../base/contract/backups.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { MAX_RETENTION } from '../../base/formats/backups.ts';
import { BACKUP_LABEL, ONE_OFF_LABEL } from '../../base/formats/labels.ts';
import { hash32 } from '../../base/random.ts';
import { flag, integer, list, object, optional, text } from '../../base/wire/shape.ts';

const count = optional(integer(1, MAX_RETENTION));

export const retentionShape = object({
  last: count,
  hourly: count,
  daily: count,
  weekly: count,
  monthly: count,
  yearly: count,
});

const shape = list(
  object({
    volume: optional(text(300)),
    to: text(500),
    schedule: text(200),
    timezone: optional(text(100)),
    keep: optional(retentionShape),
    password: text(100),
    credentials: optional(text(100)),
    exclude: optional(list(text(4_096), 100)),
    image: optional(text(500)),
    beforeRelease: optional(flag),
    before: optional(text(4_096)),
    after: optional(text(4_096)),
  }),
  50,
);

/** Throws if the text is no such list. */
export const parseBackupLabel = (label: string): BackupSettings[] => shape(JSON.parse(label), '');

const NONE: readonly BackupSettings[] = [];
const known = new WeakMap<object, readonly BackupSettings[]>();

/**
 * A command of `shoal run` has the labels of its original, but no backups. A label that cannot be read counts
 * as absent.
 */
export function backupSettingsOf({ Labels }: ServiceSpec): readonly BackupSettings[] {
  const label = Labels?.[BACKUP_LABEL];
  if (!Labels || label === undefined || Labels[ONE_OFF_LABEL] !== undefined) return NONE;
  try {
    const read = known.get(Labels) ?? parseBackupLabel(label);
    known.set(Labels, read);
    return read;
  } catch {
    return NONE;
  }
}

/**
 * Names the secrets that the backups of a service need. No container mounts them, and their newest version
 * counts.
 */
export const backupSecretsOf = (spec: ServiceSpec): string[] =>
  backupSettingsOf(spec).flatMap(({ password, credentials }) =>
    credentials === undefined ? password : [password, credentials],
  );

export const backupPlanId = (kind: 'stack' | 'volume' | 'mesh', to: string): string =>
  `${kind} ${hash32(to)}`;
