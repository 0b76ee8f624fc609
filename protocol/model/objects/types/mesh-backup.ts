/**
 * The repository of the whole mesh. A file of `shoal backup` has only its settings, and restoring one starts
 * no backup into it.
 */
import type { MeshBackupSettings, ResticRepo } from '../../../base/contract/backups.ts';
import { flag, integer, list, nullable, object, optional, pair, text } from '../../../base/wire/shape.ts';
import { retentionShape } from '../../services/backups.ts';
import { type ObjectType, PLAIN_NAME_RULE, SEALED_FOR_OPERATORS } from '../type.ts';

/** the name of the only object of each of these types */
export const MESH_BACKUP_OBJECT_NAME = 'mesh';

/** The type of the settings in such a file. An older release would store them under their own type. */
export const SCHEDULED_BACKUPS_IN_FILE = 'scheduled-backups';

const COMMON = { names: PLAIN_NAME_RULE, equalNames: 'newer', wakes: 'nothing', isInBackups: false } as const;

/** Workers read this part too, so that they report the same problems and risks. */
export const meshBackupType: ObjectType<MeshBackupSettings> = {
  ...COMMON,
  type: 'mesh-backup',
  isSetting: true,
  shape: object({
    to: text(500),
    schedule: text(200),
    timezone: optional(text(100)),
    keep: optional(retentionShape),
    exclude: optional(list(text(4_096), 100)),
    image: optional(text(500)),
    beforeRelease: optional(flag),
  }),
  sealedFor: null,
};

/** This is no secret in the sense of `shoal secret`, so no compose file can name it (rule U13). */
export const meshBackupKeyType: ObjectType<Omit<ResticRepo, 'image'>> = {
  ...COMMON,
  type: 'backup-password',
  isSetting: true,
  shape: object({ to: text(500), password: text(4_096), credentials: nullable(text(40_000)) }),
  sealedFor: SEALED_FOR_OPERATORS,
};

const hold = object({
  /** the repositories that nothing may write yet; the first is that of `--from` */
  addresses: list(text(500)),
  /** the domain at which the old mesh has answered, which makes this a rehearsal until it is forced */
  answersAt: nullable(text(253)),
  /** each restored volume and `stack:NAME`, with the time of its backup */
  moments: list(pair(text(4_096), integer())),
});
export type BackupPauseForRestore = ReturnType<typeof hold>;

/**
 * The unfinished restores from other meshes. Each pauses the backups into its repositories (rules U14, D39).
 */
export const backupPausesType: ObjectType<BackupPauseForRestore[]> = {
  ...COMMON,
  type: 'backup-hold',
  isSetting: false,
  shape: list(hold),
  sealedFor: null,
};
