/** Reads the content of a config or secret as bytes: from a file, from standard input, or from a prompt. */
import { resolve } from 'node:path';
import { createInterface, type Interface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { MAX_BYTES_BY_FILE_KIND } from '../../../protocol/base/formats/files.ts';
import { badRequest, UsageError } from '../../base/failure.ts';
import { readUpTo } from '../../base/text/text-file.ts';
import type { Context } from '../../connection/context.ts';

interface Source {
  kind: 'config' | 'secret';
  name: string;
  /** `-` is standard input; undefined asks on a terminal, and reads standard input elsewhere. */
  file: string | undefined;
}

export const readContent = async (context: Context, source: Source): Promise<Uint8Array> => {
  const { kind, name } = source;
  const most = MAX_BYTES_BY_FILE_KIND[kind];
  const content = await readSource(context, source, most);
  if (content.length <= most) return content;
  const advice = kind === 'config' ? 'put it into the image or a volume' : 'keep only what must stay secret';
  throw badRequest(`the content for ${name} is too large, since the limit is ${most} bytes: ${advice}`);
};

/** Stops soon after `most` bytes, since a pipe or a device may have no end. */
const readSource = async (
  context: Context,
  { kind, name, file }: Source,
  most: number,
): Promise<Uint8Array> => {
  const { io } = context;
  // Some people write the secret itself in place of a file, and errors end up in logs.
  const shown = kind === 'secret' ? `the file for ${name}` : file;
  if (file !== undefined && file !== '-') return readFile(resolve(io.cwd, file), `${shown}`, most);
  if (file === undefined && io.stdin?.isTTY)
    return Buffer.from(await askHidden(context, `Content of ${kind} ${name}`));
  if (!io.stdin) throw new UsageError('specify a file: there is no standard input');
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of io.stdin) {
    const bytes = Buffer.from(chunk);
    chunks.push(bytes);
    size += bytes.length;
    if (size > most) break;
  }
  return Buffer.concat(chunks);
};

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file; omit the file name to be prompted for the content',
  EISDIR: 'it is a folder',
  EACCES: 'this user may not read it',
};

const readFile = (path: string, shown: string, most: number): Uint8Array => {
  try {
    return readUpTo(path, most);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    const why = REASONS[code] ?? String(error);
    throw badRequest(`cannot read ${shown}: ${why}`);
  }
};

/** Returns the next line. Ctrl-C and Ctrl-D close the terminal's interface, which cancels. */
const nextLine = async (lines: Interface): Promise<string> => {
  const closed = Promise.withResolvers<never>();
  lines.once('close', closed.reject);
  try {
    return await Promise.race([lines.question(''), closed.promise]);
  } catch {
    throw new UsageError('cancelled: nothing was changed');
  } finally {
    lines.close();
  }
};

export const askText = async ({ io }: Context, question: string): Promise<string> => {
  if (!io.stdin?.isTTY)
    throw new UsageError(`${question}: cannot prompt without a terminal; give it as an option`);
  io.stderr.write(`${question}: `);
  return (await nextLine(createInterface({ input: io.stdin }))).trim();
};

/** Asks without showing what is typed. */
export const askHidden = async ({ io }: Context, question: string): Promise<string> => {
  if (!io.stdin?.isTTY)
    throw new UsageError(`${question}: cannot prompt without a terminal; give it on standard input`);
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: io.stdin, output: silent, terminal: true });
  io.stderr.write(`${question}: `);
  try {
    return await nextLine(lines);
  } finally {
    io.stderr.write('\n');
  }
};
