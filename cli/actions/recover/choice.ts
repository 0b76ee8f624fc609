/** The flags that choose a scheduled backup: its address, password and time. */

import type { Command } from 'commander';
import type { BackupSelector } from '../../../protocol/base/contract/recover.ts';
import { repositoryFault } from '../../../protocol/base/formats/backups.ts';
import { UsageError } from '../../base/failure.ts';
import { parseMoment } from '../../base/text/moment.ts';
import type { Context } from '../../connection/context.ts';
import { type RepositoryOptions, readRepository } from '../backup/repository.ts';

export interface ChoiceOptions extends RepositoryOptions {
  from?: string;
  at?: number | 'latest';
}

export const withRepositoryOptions = (command: Command): Command =>
  command
    .option(
      '--from <address>',
      "address of the backups, like the backup setting `to` (default: this mesh's backup settings)",
    )
    .option('--password-file <file>', 'file with the password for --from; - is standard input (default: ask)')
    .option(
      '--credentials-file <file>',
      'file with the S3 keys or SSH key for --from, like the secret that `credentials` names',
    )
    .option('--restic-image <image>', 'restic image to use with --from');

export const withChoiceOptions = (command: Command): Command =>
  withRepositoryOptions(command).option(
    '--at <time>',
    'the newest backup with data up to this time, such as 2h, 2026-01-31T12:00 or latest',
    (text) => (text === 'latest' ? text : parseMoment(text)),
  );

export async function readChoice(context: Context, options: ChoiceOptions): Promise<BackupSelector> {
  const { from: to, at, passwordFile, credentialsFile, resticImage: image } = options;
  const time = typeof at === 'number' ? { atMs: at } : {};
  if (to === undefined) {
    if ((passwordFile ?? credentialsFile ?? image) === undefined) return time;
    throw new UsageError('--password-file, --credentials-file and --restic-image need --from');
  }
  const fault = repositoryFault(to);
  if (fault !== null) throw new UsageError(`--from: ${fault}`);
  return { ...time, from: await readRepository(context, to, options) };
}
