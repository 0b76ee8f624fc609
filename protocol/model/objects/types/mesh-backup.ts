/** The repository of the whole mesh. No file of `shoal backup` has these objects, so restoring one starts no backup into it. */
import type { MeshBackupSettings, Repository } from '../../../base/contract/backups.ts';
import { list, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import { keepShape } from '../../services/backups.ts';
import { type ObjectType, OPERATORS, PLAIN_NAMES } from '../type.ts';

/** the name of the only object of each of these types */
export const OF_MESH = 'mesh';

const COMMON = { names: PLAIN_NAMES, equalNames: 'newer', wakes: 'nothing', isInBackups: false } as const;

/** Workers read this part too, so that they report the same problems and risks. */
export const meshBackup: ObjectType<MeshBackupSettings> = {
  ...COMMON,
  type: 'mesh-backup',
  shape: object({
    to: text(500),
    schedule: text(200),
    timezone: optional(text(100)),
    keep: optional(keepShape),
    exclude: optional(list(text(4_096), 100)),
    image: optional(text(500)),
  }),
  sealedFor: null,
};

/** This is no secret in the sense of `shoal secret`, so no compose file can name it (rule U13). */
export const meshBackupKey: ObjectType<Omit<Repository, 'image'>> = {
  ...COMMON,
  type: 'backup-password',
  shape: object({ to: text(500), password: text(4_096), credentials: nullable(text(40_000)) }),
  sealedFor: OPERATORS,
};

/** The repositories that a restore has read and that nothing may write yet, the mesh's own first (rule U14). */
export const backupHold: ObjectType<{ addresses: string[] }> = {
  ...COMMON,
  type: 'backup-hold',
  shape: object({ addresses: list(text(500)) }),
  sealedFor: null,
};
