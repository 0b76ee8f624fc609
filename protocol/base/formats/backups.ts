/** Checks and describes the settings of scheduled backups. */
import {
  type BackupRetention,
  KEEP_RULES,
  type ListedBackup,
  type MeshBackupSettings,
} from '../contract/backups.ts';

export const RESTIC_IMAGE = 'restic/restic:0.20.0';

/** The name of the backup with the mesh's settings. No stack or volume can have it. */
export const MESH_BACKUP_NAME = '@mesh';
export const DEFAULT_BACKUP_CRON = '30 2 * * *';
export const DEFAULT_RETENTION: BackupRetention = { daily: 7, weekly: 4, monthly: 6 };

export const MAX_RETENTION = 100_000;
export const repositoryKind = (to: string): 's3' | 'sftp' | 'folder' =>
  to.startsWith('s3:') ? 's3' : to.startsWith('sftp:') ? 'sftp' : 'folder';

const FORMS = {
  s3: /^s3:(https?:\/\/)?[\w[][\w.:[\]-]*\/[\w.-]+(\/.*)?$/,
  sftp: /^sftp:(\/\/\w[\w.-]*@[\w[][\w.:[\]-]*\/|\w[\w.-]*@\w[\w.-]*:).+$/,
  folder: /^(\/(?!\.\.?(\/|$))[^/]+)+\/?$/,
};
const EXAMPLES = {
  s3: 's3:s3.amazonaws.com/BUCKET/PATH or s3:https://HOST:PORT/BUCKET/PATH',
  sftp: 'sftp:USER@HOST:/PATH or sftp://USER@HOST:PORT//PATH',
  folder: 's3:HOST/BUCKET/PATH, sftp:USER@HOST:/PATH, or a folder that begins with /',
};

/**
 * Returns what is wrong with the address of a repository, or null. The line omits the address, which may
 * contain a password.
 */
export function repositoryFault(to: string): string | null {
  const kind = repositoryKind(to);
  return FORMS[kind].test(to) && to.length <= 500 ? null : `expected an address such as ${EXAMPLES[kind]}`;
}

/** Returns one spelling for all usual ways to write the address of a repository. */
export const normalizeRepository = (to: string): string =>
  to.replace(/^s3:https?:\/\//, 's3:').replace(/\/+$/, '');

/** True if the repositories are the same, or one lies in the other. */
export function repositoriesOverlap(one: string, other: string): boolean {
  const [a, b] = [`${normalizeRepository(one)}/`, `${normalizeRepository(other)}/`];
  return a.startsWith(b) || b.startsWith(a);
}

/** restic ignores a byte order mark, and the space around a password. */
export const isSameResticPassword = (one: string, other: string): boolean => one.trim() === other.trim();

export const describeRetention = (keep: BackupRetention | null): string =>
  keep ? KEEP_RULES.flatMap((rule) => (keep[rule] ? `${rule} ${keep[rule]}` : [])).join(', ') : 'all';

export const describeBackupSchedule = (settings: Omit<MeshBackupSettings, 'keep'>): string =>
  `${settings.schedule} (${settings.timezone ?? 'UTC'})${settings.beforeRelease ? ', and before each release' : ''}`;

/** Cuts an ISO time to whole seconds, as commands show and take it. */
export const truncateToSeconds = (time: string): string => `${time.slice(0, 19)}Z`;

export const describeBackups = (deleted: readonly ListedBackup[]): string =>
  deleted.map(({ id, at, dataAt }) => `${id.slice(0, 8)} of ${truncateToSeconds(dataAt ?? at)}`).join(', ');

/** The message for a restore whose host was lost after it had received all files. */
export const restoreOutcomeUnknownText = (volume: string): string =>
  `the outcome is unknown: ${volume} is complete, but may have either the restored files or its previous ones. It was restored if \`shoal volume ls --all\` shows the previous ones as set aside; otherwise check its contents`;
