/** The flags of `exec` and `run` for input and a terminal. Unlike shoal's own commands, these pass input by default. */
import { type Command, Option } from 'commander';
import type { Io } from '../context.ts';
import type { ExecMode } from '../process/exec-session.ts';

export interface AttachOptions {
  /** false with -T */
  tty?: boolean;
  'interactive=false'?: boolean;
}

export const withAttachOptions = (command: Command): Command =>
  command
    .option('-T, --no-tty', 'run it without a terminal, even if input and output are terminals')
    .addOption(new Option('--interactive=false', 'pass no input to the command').hideHelp());

export const modeOf = ({ stdin, stdout }: Io, options: AttachOptions): ExecMode => ({
  input: !options['interactive=false'],
  tty: options.tty !== false && Boolean(stdin?.isTTY && stdout.isTTY),
});
