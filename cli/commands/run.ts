/**
 * `shoal run SERVICE -- COMMAND...`: runs one command with a service's settings on some host, and ends with
 * its exit code.
 */

import { defaultsOf } from '../actions/defaults.ts';
import { addInputOptions, type InputOptions, readMode } from '../actions/tasks/input.ts';
import { showRun } from '../actions/tasks/run.ts';
import { UsageError } from '../base/failure.ts';
import type { Context } from '../connection/context.ts';
import { readSettings, type SettingOptions } from './arguments/run-settings.ts';
import { type CommandModule, collect } from './command.ts';

type Options = InputOptions & SettingOptions;

const run = (context: Context, service: string, words: string[], options: Options): Promise<number> => {
  const settings = readSettings(context, words, options);
  if (context.json && (options.interactive || options.tty))
    throw new UsageError('--json prints the output as lines, and cannot be used with -i or -t');
  const attach = context.json ? undefined : readMode(context, { ...defaultsOf('shoal', 'exec'), ...options });
  return showRun(context, { service, ...settings, attach });
};

export const examples: CommandModule['examples'] = [
  ['shoal run shop_web -- ./manage.py migrate', "run a migration with the service's settings"],
  ['shoal run -e DEBUG=1 shop_web -- ./report.sh', 'set a variable for this command'],
  ['shoal run -it shop_web -- ./manage.py shell', 'open a console'],
  ['shoal run -i shop_db -- psql -h db -U postgres < dump.sql', 'pass a file to the command'],
];

export const define: CommandModule['define'] = (command, act) => {
  addInputOptions(command)
    .description(
      'Run a one-off command with the image, environment and DNS names of a service, but without its ports, health check ' +
        'and replicas. Its container is removed afterwards. The command gets input only with -i.',
    )
    .usage('[options] <service> -- <command...>')
    .argument('<service>', 'service whose image and settings to use')
    .argument('[command...]', "the command and its arguments (default: the service's own command)")
    .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect)
    .option('-w, --workdir <dir>', 'working directory of the command')
    .option('-u, --user <user>', 'run as this user')
    .option('--host <host>', 'run it on this host')
    .option('--entrypoint <command>', 'replace the entrypoint of the image and the service')
    .option('--rm', 'has no effect, since the container is always removed')
    .passThroughOptions()
    .action((service: string, words: string[], options: Options) =>
      act((context) => run(context, service, words, options)),
    );
};
