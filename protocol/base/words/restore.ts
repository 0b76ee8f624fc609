/** Describes the restore that takes a release back, and tells what a restore has left undone. */

import type { RestoreOffer } from '../contract/backups.ts';
import type { StateRestoreItem } from '../contract/restore.ts';
import { truncateToSeconds } from '../formats/backups.ts';
import { shoalCommand } from '../text/shell-word.ts';
import { isoText, type Millis } from '../time.ts';

export const isNotRestored = ({ action, error, waits }: StateRestoreItem): boolean =>
  action === 'impossible' || error !== null || waits !== null;

/**
 * Returns the restore to the backup before a release. Its time has a zone, or it would choose another backup
 * on a laptop elsewhere.
 * `from`: the address of the backup, if the stack no longer uses it.
 */
export function createRestoreOffer(
  stack: string,
  { backupAt, volumes }: { backupAt: Millis; volumes: string },
  from?: string,
): RestoreOffer {
  const time = truncateToSeconds(isoText(backupAt));
  const address = from === undefined ? [] : ['--from', from];
  return {
    command: shoalCommand('restore', stack, '--at', time, '--overwrite', ...address),
    does: `takes the data and services of ${stack} back to before the release`,
    loses: `all writes to ${volumes} since ${time}`,
  };
}
