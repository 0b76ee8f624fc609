/** Reads the file with a repository's password or credentials, in the same way as an agent reads such a secret. */
import { decodeSecretText } from '../../../protocol/base/formats/secret-text.ts';
import { badRequest } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { readContent } from '../files/read.ts';

export async function readSecretText(context: Context, flag: string, file: string): Promise<string> {
  const text = decodeSecretText(await readContent(context, { kind: 'secret', name: flag, file }));
  if (text === null) throw badRequest(`${flag}: ${file} is not a text file: save it as UTF-8`);
  return text;
}
