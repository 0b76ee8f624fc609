/** The flags that choose a scheduled backup: its address, password and time. */

import type { Command } from 'commander';
import type { BackupChoice } from '../../protocol/base/contract/recover.ts';
import { addressFault, kindOfAddress } from '../../protocol/base/formats/backups.ts';
import { readSecretText } from '../backup/secret-text.ts';
import type { Context } from '../context.ts';
import { UsageError } from '../failure.ts';
import { askHidden } from '../files/read.ts';
import { parseMoment } from '../text/moment.ts';

export interface ChoiceOptions {
  from?: string;
  at?: number | 'latest';
  passwordFile?: string;
  credentialsFile?: string;
  resticImage?: string;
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

export async function readChoice(context: Context, options: ChoiceOptions): Promise<BackupChoice> {
  const { from: to, at, passwordFile, credentialsFile, resticImage: image } = options;
  const time = typeof at === 'number' ? { atMs: at } : {};
  if (to === undefined) {
    if ((passwordFile ?? credentialsFile ?? image) === undefined) return time;
    throw new UsageError('--password-file, --credentials-file and --restic-image need --from');
  }
  const fault = addressFault(to);
  if (fault !== null) throw new UsageError(`--from: ${fault}`);
  if (kindOfAddress(to) !== 'folder' && credentialsFile === undefined)
    throw new UsageError('S3 and SFTP need credentials: add --credentials-file FILE');
  if (passwordFile === '-' && credentialsFile === '-')
    throw new UsageError('only one of --password-file and --credentials-file can read standard input');
  if (passwordFile === undefined && !context.io.stdin?.isTTY)
    throw new UsageError('there is no terminal to ask for the password: add --password-file FILE');
  const credentials =
    credentialsFile === undefined
      ? null
      : await readSecretText(context, '--credentials-file', credentialsFile);
  const password =
    passwordFile === undefined
      ? await askHidden(context, `Password for ${to}`)
      : await readSecretText(context, '--password-file', passwordFile);
  if (password.trim() === '') throw new UsageError('the password is empty');
  return { ...time, from: { to, password, credentials, ...(image !== undefined && { image }) } };
}
