/** Takes the backup that a deploy or an update needs first (rule G14). */

import { Option } from 'commander';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';

/** A longer timer of Node.js would fire at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export interface BackupOptions {
  /** false: `--no-backup` */
  backup?: boolean | undefined;
}

export const noBackupOption = (): Option =>
  new Option('--no-backup', 'for admins: skip the backup that `before_release` asks for');

export const backupQuery = ({ backup }: BackupOptions) => ({ noBackup: backup === false || undefined });

export function backupFigures({ last }: BackupInfo): string {
  const { tookMs = 0, pauseMs = 0, bytes: size = 0, addedBytes = 0 } = last ?? {};
  return `${formatBytes(size)}, ${formatBytes(addedBytes)} added, in ${durationText(tookMs)} with a pause of ${(pauseMs / 1000).toFixed(1)} s`;
}

/** Returns a stamp from before the backup. */
export async function backUpFirst(context: Context, stack: string, timeoutMs?: number) {
  const abandon = timeoutMs ? AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), MAX_TIMER_MS)) : undefined;
  const lines = context.operation('POST /backups/:name/before-release', { params: { name: stack }, abandon });
  const outcome = `${stack} is unchanged, and its backup continues`;
  const showing = { cancels: () => true, onCancel: () => context.tell(outcome) };
  const { data, plannedAt } = await showOperation(context, lines, showing).catch((error) => {
    const message = `the backup of ${stack} took longer than the timeout: ${outcome}; repeat the command with a longer one`;
    throw abandon?.aborted ? new CommandError({ code: 'TIMED_OUT', message }) : error;
  });
  context.tell(`backed up ${stack}: ${backupFigures(data)}`);
  return plannedAt;
}
