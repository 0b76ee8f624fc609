/**
 * Reads the password and the credentials of a repository, from the files that flags name or from the
 * terminal.
 */
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { repositoryKind } from '../../../protocol/base/formats/backups.ts';
import { decodeSecretText } from '../../../protocol/base/formats/secret-text.ts';
import { badRequest, UsageError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { askHidden, readContent } from '../files/read.ts';

export interface RepositoryOptions {
  passwordFile?: string;
  credentialsFile?: string;
  resticImage?: string;
}

export async function readRepository(
  context: Context,
  to: string,
  options: RepositoryOptions,
  ask = askHidden,
): Promise<ResticRepo> {
  const { passwordFile, credentialsFile, resticImage: image } = options;
  if (repositoryKind(to) !== 'folder' && credentialsFile === undefined)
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
      ? await ask(context, `Password for ${to}`)
      : await readSecretText(context, '--password-file', passwordFile);
  if (password.trim() === '') throw new UsageError('the password is empty');
  return { to, password, credentials, ...(image !== undefined && { image }) };
}

/**
 * Reads the file with a repository's password or credentials, in the same way as an agent reads such a
 * secret.
 */
async function readSecretText(context: Context, flag: string, file: string): Promise<string> {
  const text = decodeSecretText(await readContent(context, { kind: 'secret', name: flag, file }));
  if (text === null) throw badRequest(`${flag}: ${file} is not a text file: save it as UTF-8`);
  return text;
}
