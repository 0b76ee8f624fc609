/** Configs, secrets and logins of registries, as the command line and the agent share them. */

export type AcmeFileKind = (typeof ACME_FILE_KINDS)[number];
/** Kinds of the documents that domains need (`objects/types/`). */
export const ACME_FILE_KINDS = ['settings', 'account', 'challenge', 'order', 'certificate'] as const;
export const FILE_KINDS = ['config', 'secret', 'login', ...ACME_FILE_KINDS] as const;
export type FileKind = (typeof FILE_KINDS)[number];

/** The content of a file in a request. `folder` stands for several files, which are mounted together. */
export interface FileInput {
  kind: FileKind;
  name: string;
  /** base64 */
  content?: string;
  folder?: FolderFile[];
}

/** A file of a folder, or a folder in it, which has no content. */
interface FolderFile {
  /** below the folder, such as `sites/shop.conf` */
  path: string;
  mode: number;
  /** numbers of the owner; absent: root */
  uid?: number;
  gid?: number;
  /** base64 */
  content?: string;
}

/** A config, secret or login, without its content. */
export interface StoredFile {
  kind: FileKind;
  name: string;
  /** stack whose compose file has it; null: made by a command */
  stack: string | null;
  /** stack whose compose file has it, also if a command has set the newest content */
  declaredBy?: string | undefined;
  /** id of the newest version */
  version: string;
  /** ISO time in UTC: when that version was made */
  at: string;
  bytes: number;
  /** services that use it; a rollback may have returned some to an older version */
  services: string[];
  /** removed hosts that could read the content; absent: none */
  exposedTo?: string[];
  /** a backup repository has this password, so a new value alone would lock shoal out of it */
  isBackupPassword?: true;
}
