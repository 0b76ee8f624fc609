/** The file of a backup, as the command line and the agent both check it. */
import type { BackupDocument, StateBackup } from '../contract/backup.ts';

const FORMAT = 'shoal backup';
/** Raise this when an older shoal would misread the file. Additional keys do not need it. */
const VERSION = 1;

/** Size limit of a request to restore. A host may write 32 MiB of rows, so it could not restore more. */
export const MAX_RESTORE_BYTES = 64 * 1024 * 1024;

type Hash = (text: string) => string;

export const toBackupDocument = (backup: StateBackup, sha256: Hash): BackupDocument => ({
  format: FORMAT,
  version: VERSION,
  sha256: sha256(JSON.stringify(backup)),
  backup,
});

/**
 * Says why a file's JSON cannot be restored, in words that follow the file's name. Null: the file is whole.
 */
export function backupDocumentFault(value: unknown, sha256: Hash): string | null {
  const { format, version, sha256: sum, backup } = (value ?? {}) as Partial<BackupDocument>;
  if (format !== FORMAT || typeof version !== 'number' || backup === undefined)
    return 'is not a shoal backup';
  if (version > VERSION)
    return `has format ${version}, but this shoal reads only up to ${VERSION}: restore it with the newer shoal that wrote it`;
  return sha256(JSON.stringify(backup)) === sum ? null : 'is damaged: its checksum is wrong';
}
