/**
 * The flags of `exec` and `run` for input and a terminal. Unlike shoal's own commands, these pass input by
 * default.
 */

import { fstatSync, statSync } from 'node:fs';
import { devNull } from 'node:os';
import { type Command, Option } from 'commander';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { defaultsOf } from '../../actions/defaults.ts';
import type { Io } from '../../base/io.ts';
import type { ExecMode } from '../../base/process/exec-session.ts';

export interface AttachOptions {
  /** false with -T */
  tty?: boolean;
  'interactive=false'?: boolean;
}

export const withAttachOptions = (command: Command): Command =>
  command
    .option('-T, --no-tty', 'run it without a terminal, even if input and output are terminals')
    .addOption(new Option('--no-TTY').implies({ tty: false }).hideHelp())
    .addOption(new Option('--tty=false').implies({ tty: false }).hideHelp())
    .addOption(new Option('--interactive=false', 'pass no input to the command').hideHelp());

/** A command that gets input ends when its agent restarts, so /dev/null counts as no input. */
function isNullDevice(stdin: Io['stdin']): boolean {
  const fd = stdin && 'fd' in stdin ? stdin.fd : undefined;
  if (typeof fd !== 'number' || stdin?.isTTY) return false;
  return tryOr(false, () => {
    const found = fstatSync(fd);
    return found.isCharacterDevice() && found.rdev === statSync(devNull).rdev;
  });
}

export const modeOf = ({ stdin, stdout }: Io, options: AttachOptions): ExecMode => ({
  input: defaultsOf('compose', 'exec').interactive && !options['interactive=false'] && !isNullDevice(stdin),
  tty: options.tty !== false && Boolean(stdin?.isTTY && stdout.isTTY),
});
