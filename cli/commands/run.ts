/**
 * `shoal run SERVICE -- COMMAND...`: runs one command with a service's settings on some host, and ends with its exit
 * code.
 */

import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import type { Context } from '../context.ts';
import { CommandError, UsageError } from '../failure.ts';
import { removeLeftovers } from '../one-off/leftovers.ts';
import { type OneOff, oneOffSpec } from '../one-off/spec.ts';
import { awaitEnd } from '../one-off/wait.ts';
import { logPrinter } from '../output/log-printer.ts';
import { oneLine } from '../output/output.ts';
import { withUndo } from '../process/ending.ts';
import { type CommandModule, collect } from './command.ts';
import { readEnv } from './exec.ts';

type Options = Partial<Pick<OneOff, 'env' | 'workdir' | 'user' | 'host'>>;

/** Reads the command from the words that follow the service, with or without `--` before it. */
const commandIn = ([first = '', ...rest]: string[]): string[] => {
  if (first === '--') return rest;
  if (first.startsWith('-'))
    throw new UsageError(`write ${first} before the service, or -- before the command`);
  return first === '' ? [] : [first, ...rest];
};

/** Prints the command's output. Returns the reasons why parts of it may be missing. */
const printOutput = async (context: Context, service: string, abandon: AbortSignal): Promise<string[]> => {
  const print = logPrinter(context);
  const faults: string[] = [];
  const query = { follow: true, untilEnd: true };
  try {
    for await (const line of context.logs({ params: { service }, query, abandon })) {
      if (line.stream === 'shoal' && !context.json) faults.push(oneLine(line.line));
      else await print(line);
    }
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    faults.push(`the output is not complete: ${error.message}`);
  }
  return faults;
};

/** Returns the exit code once all output is printed. */
const follow = async (context: Context, { Name }: ServiceSpec): Promise<number> => {
  const lost = new AbortController();
  const output = printOutput(context, Name, lost.signal);
  try {
    const code = await awaitEnd(context, Name);
    for (const fault of await output) context.tell(`shoal: ${fault}`);
    return code;
  } finally {
    lost.abort();
    await output;
  }
};

const REMOVAL_TRIES = 5;
const PAUSE_MS = 500;

/** Removes the one-off service. Retries if the agent is unreachable, since Ctrl-C also ends the ssh connection to it. */
const remove = async (
  context: Context,
  { Name }: Pick<ServiceSpec, 'Name'>,
  tries = REMOVAL_TRIES,
): Promise<void> => {
  try {
    await context.call('DELETE /services/:service', { params: { service: Name } });
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    if (error.code === 'NOT_FOUND') return;
    if (error.code === 'UNREACHABLE' && tries > 1) {
      await sleep(PAUSE_MS);
      await remove(context, { Name }, tries - 1);
    } else context.tell(`shoal: ${Name} could not be removed (${error.message}): run \`shoal rm ${Name}\``);
  }
};

const run = async (context: Context, name: string, words: string[], options: Options): Promise<number> => {
  const command = commandIn(words);
  const env = readEnv(options.env ?? [], context.io.env);
  const { data: service } = await context.call('GET /services/:service', { params: { service: name } });
  const host =
    options.host === undefined
      ? undefined
      : (await context.call('GET /hosts/:host', { params: { host: options.host } })).data.id;
  await removeLeftovers(context, service.spec);
  const mark = randomInt(36 ** 3, 36 ** 4).toString(36);
  const spec = oneOffSpec(service.spec, { ...options, command, env, host }, mark);
  let deployed: Promise<unknown> | undefined;
  const begin = async (): Promise<number> => {
    deployed = context.call('POST /deploy', { body: { services: [spec] } });
    await deployed;
    return follow(context, spec);
  };
  return withUndo(begin, async () => {
    // Wait for the deploy: a service that does not exist yet cannot be removed.
    await deployed?.catch(() => {});
    await remove(context, spec);
  });
};

export const examples: CommandModule['examples'] = [
  ['shoal run shop_web -- ./manage.py migrate', "run a migration with the service's settings"],
  ['shoal run -e DEBUG=1 shop_web -- ./report.sh', 'set a variable for this command'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .description(
      'Runs one command with the image, environment and names of a service, but without its ports, health check ' +
        'and replicas. Removes its container at the end. The command gets no input; use `shoal exec -it` for shells.',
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
