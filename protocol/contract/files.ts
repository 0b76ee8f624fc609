/** Configs, secrets and logins of registries, as the command line and the agent share them. */

/** Kinds of the documents that domains need (`objects/types/`). */
const DOMAIN_KINDS = ['settings', 'account', 'challenge', 'order', 'certificate'] as const;
export type DomainKind = (typeof DOMAIN_KINDS)[number];
export const isDomainKind = (kind: string): kind is DomainKind => DOMAIN_KINDS.some((one) => one === kind);

export const FILE_KINDS = ['config', 'secret', 'login', ...DOMAIN_KINDS] as const;
export type FileKind = (typeof FILE_KINDS)[number];

const SMALL = 64 * 1024;
/** Size limit of one version, as with Docker. */
export const MOST_BYTES: Record<FileKind, number> = {
  config: 1000 * 1024,
  secret: 500 * 1024,
  login: SMALL,
  ...{ settings: SMALL, account: SMALL, challenge: SMALL, order: SMALL, certificate: SMALL },
};
/** Size limit of all present files of one stack: they must fit into one request. */
export const MOST_STACK_BYTES = 2000 * 1024;

export const FILE_NAME = /^[a-zA-Z0-9][\w.-]{0,99}$/;
/** A registry name may have a port. */
export const REGISTRY_NAME = /^[a-zA-Z0-9][\w.-]{0,200}(:\d{1,5})?$/;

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

/** A config, secret or login. Its content is never shown. */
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
}

/** Names a file in a list of files of all kinds. */
export function titleOf({ kind, name }: Pick<StoredFile, 'kind' | 'name'>): string {
  if (kind === 'account') return 'the ACME account';
  return isDomainKind(kind) ? `the ${kind} of ${name}` : name;
}
