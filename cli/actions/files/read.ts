/** Reads the content of a config or secret as bytes: from a file, from standard input, or from a prompt. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { createInterface, type Interface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { badRequest, UsageError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';

/** `file`: `-` is standard input; undefined asks on a terminal, and reads standard input elsewhere. */
export const readContent = async (
  context: Context,
  { kind, name, file }: { kind: string; name: string; file: string | undefined },
): Promise<Uint8Array> => {
  const { io } = context;
  // Some people write the secret itself in place of a file, and errors end up in logs.
  const shown = kind === 'secret' ? `the file for ${name}` : file;
  if (file !== undefined && file !== '-') return readFile(resolve(io.cwd, file), `${shown}`);
  if (file === undefined && io.stdin?.isTTY)
    return Buffer.from(await askHidden(context, `Content of ${kind} ${name}`));
  if (!io.stdin) throw new UsageError('specify a file: there is no standard input');
  return buffer(io.stdin);
};

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file; omit the file name to be prompted for the content',
  EISDIR: 'it is a folder',
  EACCES: 'this user may not read it',
};

const readFile = (path: string, shown: string): Uint8Array => {
  try {
    return readFileSync(path);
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

export const ask = async ({ io }: Context, question: string): Promise<string> => {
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
