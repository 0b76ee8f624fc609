/** Runs a command in a running task. */
import type { ExecRequest } from '../../../protocol/base/contract/api.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { UsageError } from '../../base/failure.ts';
import { pipeExec } from '../../base/process/exec-session.ts';
import type { Context } from '../../connection/context.ts';
import { readEnv } from './env.ts';
import { type InputOptions, readMode, terminalSize } from './input.ts';

export interface ExecOptions extends InputOptions {
  env?: string[];
  workdir?: string;
  user?: string;
}

export const execIn = async (
  context: Context,
  target: string,
  command: string[],
  options: ExecOptions,
): Promise<number> => {
  if (command[0]?.startsWith('-'))
    throw new UsageError(
      `${command[0]} must come before the task: use ${shoalCommand('exec', command[0], target)} ...`,
    );
  const { env = [], workdir, user } = options;
  const mode = readMode(context, options);
  const body: ExecRequest = {
    target,
    command,
    ...mode,
    env: readEnv(env, context.io.env),
    ...(workdir === undefined ? {} : { workingDir: workdir }),
    ...(user === undefined ? {} : { user }),
    size: terminalSize(mode, context.io),
  };
  return pipeExec(await context.exec(body), context.io, mode);
};
