/** `shoal exec [-it] TARGET COMMAND...`: runs a command in a task on any host, and ends with the command's exit code. */
import type { ExecRequest } from '../../protocol/base/contract/api.ts';
import { addInputOptions, type InputOptions, readMode, sizeFor } from '../actions/tasks/input.ts';
import { UsageError } from '../base/failure.ts';
import { joinExec } from '../base/process/exec-session.ts';
import type { Context } from '../connection/context.ts';
import { type CommandModule, collect } from './command.ts';

interface Options extends InputOptions {
  env?: string[];
  workdir?: string;
  user?: string;
}

/** Reads `-e` as docker does: a name alone takes its value from this environment, and is left out if it has none. */
export const readEnv = (entries: string[], env: Context['io']['env']): string[] =>
  entries.flatMap((entry) => {
    if (/^[^=]+=/.test(entry)) return [entry];
    if (entry === '' || entry.startsWith('=')) throw new UsageError(`-e ${entry}: use NAME=value or NAME`);
    const value = env[entry];
    return value === undefined ? [] : [`${entry}=${value}`];
  });

export const execIn = async (
  context: Context,
  target: string,
  command: string[],
  options: Options,
): Promise<number> => {
  if (command[0]?.startsWith('-'))
    throw new UsageError(
      `${command[0]} must come before the task: use shoal exec ${command[0]} ${target} ...`,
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
    size: sizeFor(mode, context.io),
  };
  return joinExec(await context.exec(body), context.io, mode);
};

export const examples: CommandModule['examples'] = [
  ['shoal exec shop_web.2 cat /etc/hosts', 'run a command in one task, on whatever host it runs'],
  ['shoal exec -it shop_db sh', 'open a shell'],
];

export const define: CommandModule['define'] = (command, act) => {
  addInputOptions(command)
    .argument('<target>', "SERVICE, SERVICE.REPLICA, or a container's id")
    .argument('<command...>', 'the command and its arguments')
    .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect)
    .option('-w, --workdir <dir>', 'working directory of the command')
    .option('-u, --user <user>', 'run as this user')
    .passThroughOptions()
    .action((target: string, words: string[], options: Options) =>
      act((context) => execIn(context, target, words, options)),
    );
};
