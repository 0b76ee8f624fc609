/** The names and limits of configs, secrets and logins. */
import { ACME_FILE_KINDS, type AcmeFileKind, type FileKind, type StoredFile } from '../contract/files.ts';

export const isAcmeFileKind = (kind: string): kind is AcmeFileKind =>
  ACME_FILE_KINDS.some((one) => one === kind);

const SMALL = 64 * 1024;
/** Size limit of one version, as with Docker. */
export const MAX_BYTES_BY_FILE_KIND: Record<FileKind, number> = {
  config: 1000 * 1024,
  secret: 500 * 1024,
  login: SMALL,
  settings: SMALL,
  account: SMALL,
  challenge: SMALL,
  order: SMALL,
  certificate: SMALL,
};
/** Size limit of all present files of one stack: they must fit into one request. */
export const MAX_STACK_FILES_TOTAL_BYTES = 2000 * 1024;

export const STORED_FILE_NAME_PATTERN = /^[a-zA-Z0-9][\w.-]{0,99}$/;
/** A registry name may have a port. */
export const REGISTRY_NAME_PATTERN = /^[a-zA-Z0-9][\w.-]{0,200}(:\d{1,5})?$/;

/** Names a file in a list of files of all kinds. */
export function storedFileTitle({ kind, name }: Pick<StoredFile, 'kind' | 'name'>): string {
  if (kind === 'account') return 'the ACME account';
  return isAcmeFileKind(kind) ? `the ${kind} of ${name}` : name;
}
