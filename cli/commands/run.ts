/**
 * `shoal run SERVICE -- COMMAND...`: runs one command with a service's settings on some host, and ends with its exit
 * code.
 */

import type { RunRequest } from '../../protocol/base/contract/run.ts';
import type { Context } from '../context.ts';
import { UsageError } from '../failure.ts';
import { showRun } from '../output/run.ts';
import { type CommandModule, collect } from './command.ts';
import { readEnv } from './exec.ts';

type Options = Pick<RunRequest, 'env' | 'workdir' | 'user' | 'host'>;

/** Reads the command from the words that follow the service, with or without `--` before it. */
const commandIn = ([first = '', ...rest]: string[]): string[] => {
  if (first === '--') return rest;
  if (first.startsWith('-'))
    throw new UsageError(`put ${first} before the service name, or put "--" before the command`);
  return first === '' ? [] : [first, ...rest];
};

const run = (context: Context, service: string, words: string[], options: Options): Promise<number> => {
  const { workdir, user, host } = options;
  const [command, env] = [commandIn(words), readEnv(options.env ?? [], context.io.env)];
  return showRun(context, { service, command, env, workdir, user, host });
};

export const examples: CommandModule['examples'] = [
  ['shoal run shop_web -- ./manage.py migrate', "run a migration with the service's settings"],
  ['shoal run -e DEBUG=1 shop_web -- ./report.sh', 'set a variable for this command'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .description(
      'Run a one-off command with the image, environment and DNS names of a service, but without its ports, health check ' +
        'and replicas. Its container is removed afterwards. The command gets no input; use `shoal exec -it` for shells.',
    )
    .usage('[options] <service> -- <command...>')
    .argument('<service>', 'service whose image and settings to use')
    .argument('[command...]', "the command and its arguments (default: the service's own command)")
    .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect)
    .option('-w, --workdir <dir>', 'working directory of the command')
    .option('-u, --user <user>', 'run as this user')
    .option('--host <host>', 'run it on this host')
    .passThroughOptions()
    .action((service: string, words: string[], options: Options) =>
      act((context) => run(context, service, words, options)),
    );
};
