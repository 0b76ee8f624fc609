/** `shoal volume restore --at|--from`: fills one volume from a scheduled backup. */
import type { Command } from 'commander';
import { UsageError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';
import type { WaitOptions } from '../../follow/wait/settle.ts';
import { untilTasksRun } from '../copy/restored.ts';
import { restoreVolume } from '../copy/volume.ts';
import { type ChoiceOptions, readChoice, withChoiceOptions } from './choice.ts';

export interface RestoreOptions extends ChoiceOptions, Partial<WaitOptions> {
  host?: string;
  as?: string;
  overwrite?: boolean;
}

export const withBackupOptions = (command: Command): Command =>
  withChoiceOptions(command)
    .option('--as <volume>', 'restore into this volume, and leave the original unchanged')
    .option(
      '--overwrite',
      "replace the volume's current files with a scheduled backup, and set the current files aside",
    );

/** Reads a tar from standard input unless a flag chooses a backup. */
export async function restoreAnyVolume(
  context: Context,
  volume: string,
  options: RestoreOptions,
): Promise<number> {
  const { from, at, host, as, overwrite } = options;
  const choice = await readChoice(context, options);
  if (from === undefined && at === undefined) {
    if (as === undefined) return restoreVolume(context, volume, options);
    throw new UsageError('--as is for scheduled backups: add --at latest, or --from ADDRESS');
  }
  const body = { ...choice, host, as, overwrite };
  const lines = context.operation('POST /volumes/:volume/restore', { params: { volume }, body });
  const answer = await showOperation(context, lines, { cancels: () => true });
  const { tasks, ...data } = answer.data;
  if (!context.json) for (const note of data.notes) context.tell(`note: ${oneLine(note)}`);
  const text = `restored ${data.volume} on ${data.host}, as it was at ${data.at}`;
  return untilTasksRun(context, { volume: data.volume, answer: { ...answer, data }, text, tasks }, options);
}
