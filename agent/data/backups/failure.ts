/** Turns what restic writes to its standard error into one line. */
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { oneLine } from '../../base/system/error-text.ts';

/** restic's exit codes */
export const RESTIC_EXIT_PARTIAL = 3;
export const RESTIC_EXIT_NO_REPO = 10;
export const RESTIC_EXIT_LOCKED = 11;
const WRONG_PASSWORD = 12;

export class ResticFailed extends Error {
  /** restic's exit code */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

const TRIES = 3;

/**
 * Returns the reason once restic has failed a few times to open the repository, else null. restic itself
 * would retry for 15 minutes.
 */
export function whyResticCannotOpen(errors: string): string | null {
  const tries = [...errors.matchAll(/\(<config\/.*returned error, retrying after \S+ (.*)\n/g)];
  return tries.length < TRIES ? null : `the repository cannot be opened: ${oneLine(tries.at(-1)?.[1] ?? '')}`;
}

/** With `--json` an error is a line of JSON. */
function plain(line: string): string {
  try {
    const { message, error, item } = JSON.parse(line);
    return String(message ?? `${item}: ${error.message}`);
  } catch {
    return line;
  }
}

export function resticErrorMessage(errors: string, code: number, { to }: ResticRepo): string {
  if (code === RESTIC_EXIT_NO_REPO) return `there is no repository at ${to}`;
  if (code === WRONG_PASSWORD) return `wrong password for the repository at ${to}`;
  if (code === RESTIC_EXIT_LOCKED)
    return `another restic process has locked the repository at ${to}; if that one was killed, its lock expires after 30 minutes`;
  const lines = errors.split('\n').flatMap((line) => plain(line).split('\n'));
  const ofSsh = lines.flatMap((line) => /^subprocess ssh: (.*)/.exec(line)?.[1] ?? []);
  if (ofSsh.length > 0 && errors.includes('sftp session'))
    return `the SFTP server cannot be used: ${oneLine(ofSsh.join(' '))}`;
  const hint = lines.findIndex((line) => line.startsWith('Is there a repository'));
  const said = oneLine(lines.slice(0, hint < 0 ? undefined : hint).join(' '));
  return `restic exited with code ${code}${said && `: ${said}`}`;
}
