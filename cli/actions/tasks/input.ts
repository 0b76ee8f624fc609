/** The flags of `exec` and `run` that pass input to a command and give it a terminal. */
import { fstatSync } from 'node:fs';
import type { Command } from 'commander';
import type { ExecRequest } from '../../../protocol/base/contract/api.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { UsageError } from '../../base/failure.ts';
import type { Io, Source } from '../../base/io.ts';
import type { ExecMode } from '../../base/process/exec-session.ts';
import type { Context } from '../../connection/context.ts';

export interface InputOptions {
  interactive?: boolean;
  tty?: boolean;
}

export const addInputOptions = (command: Command): Command =>
  command
    .option('-i, --interactive', 'pass standard input to the command')
    .option('-t, --tty', 'run it in a terminal')
    .option('-T, --no-tty', 'run it without a terminal (the default)');

/** Reads nothing, since the input may belong to a `while read` loop around this command. */
function isRedirected(stdin: Source | undefined): boolean {
  const stats = tryOr(null, () => fstatSync(Object(stdin).fd));
  return stats !== null && (stats.isFIFO() || (stats.isFile() && stats.size > 0));
}

/** Refuses `-it` if the input is not a terminal, and prints a note if redirected input would be ignored. */
export function readMode(context: Context, { interactive = false, tty = false }: InputOptions): ExecMode {
  const { stdin } = context.io;
  if (tty && interactive && !stdin?.isTTY)
    throw new UsageError('-t needs a terminal, but the input is a file or a pipe: omit -t');
  if (!interactive && isRedirected(stdin))
    context.tell('note: the command does not get the redirected input: add -i to pass it on');
  return { tty, input: interactive };
}

/** Returns the size for the command's terminal, if it has one. */
export const terminalSize = ({ tty }: ExecMode, { stdout: { columns, rows } }: Io): ExecRequest['size'] =>
  tty && columns && rows ? { columns, rows } : undefined;
