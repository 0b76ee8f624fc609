/**
 * Saves the files of a volume to standard output, reads them from standard input, and moves them between
 * hosts.
 */

import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import type { MoveProgressLine, WithRestartingTasks } from '../../../protocol/base/contract/moves.ts';
import type { RestartedTask, VolumeTarRequest } from '../../../protocol/base/contract/sessions.ts';
import { restoreOutcomeUnknownText } from '../../../protocol/base/formats/backups.ts';
import { shellQuote, shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { CommandError, UsageError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { watchMoves } from '../../follow/moving.ts';
import { showOperation } from '../../follow/operation.ts';
import type { WaitOptions } from '../../follow/wait/settle.ts';
import { untilTasksRun } from './restored.ts';
import { collectingSink, streamCopy } from './there.ts';

const at = (host: string | undefined): { host?: string } => (host === undefined ? {} : { host });

export const backupVolume = async (
  context: Context,
  volume: string,
  { host, before, after }: Pick<VolumeTarRequest, 'host' | 'before' | 'after'>,
): Promise<void> => {
  const { stdout } = context.io;
  if (stdout.isTTY)
    throw new UsageError(
      `cannot write a tar archive to a terminal: use \`${shoalCommand('volume', 'backup', volume)} > ${shellQuote(`${volume}.tar`)}\``,
    );
  const connection = await context.volumeData({
    volume,
    action: 'read',
    ...at(host),
    ...(before !== undefined && { before }),
    ...(after !== undefined && { after }),
  });
  await streamCopy(context, connection, volume, { stdout });
};

export const restoreVolume = async (
  context: Context,
  volume: string,
  options: Partial<WaitOptions> & { host?: string },
): Promise<number> => {
  const { stdin } = context.io;
  if (!stdin || stdin.isTTY)
    throw new UsageError(
      `there is no file to read: use \`${shoalCommand('volume', 'restore', volume)} < ${shellQuote(`${volume}.tar`)}\``,
    );
  const connection = await context.volumeData({ volume, action: 'write', ...at(options.host) });
  const stdout = collectingSink();
  await streamCopy(context, connection, volume, { stdin, stdout }).catch((error) => {
    // The host says so if it has replaced nothing. Any other failure may have come after the files were
    // replaced.
    if (!(error instanceof CommandError) || error.message.endsWith('nothing was replaced')) throw error;
    throw new CommandError({
      code: error.code,
      message: `${error.message}; ${restoreOutcomeUnknownText(volume)}`,
    });
  });
  const answer = await context.call('GET /volumes/:volume', { params: { volume } });
  const text = `restored ${volume} on ${options.host ?? answer.data.host ?? 'this host'}`;
  const tasks: RestartedTask[] = JSON.parse(stdout.text());
  return untilTasksRun(context, { volume, answer, text, tasks }, options);
};

export type MoveOptions = Partial<WaitOptions> & { to: string; bwlimit?: number };

/** Ctrl-C cancels the move. Once the data has moved, Ctrl-C only ends the wait. */
export const moveVolume = async (
  context: Context,
  volume: string,
  { to, bwlimit, ...wait }: MoveOptions,
): Promise<number> => {
  const lines = context.operation('POST /volumes/:volume/move', {
    params: { volume },
    body: { to, bytesPerSecond: bwlimit },
  });
  const answer = await showOperation<VolumeInfo & WithRestartingTasks, MoveProgressLine>(context, lines, {
    cancels: () => true,
    ...watchMoves(context),
  });
  const { services, restarting: tasks = [] } = answer.data;
  const starting = services.length > 0 ? `; starting ${services.join(', ')} there` : '';
  const text = `moved ${volume} to ${to}${starting}`;
  return untilTasksRun(context, { volume, done: 'moved', answer, text, tasks }, wait);
};
