/** `shoal stack`: the compose file of a stack, its restore from a scheduled backup, and the spellings of `docker stack`. */
import type { Command } from 'commander';
import type { RestoredStack } from '../../protocol/base/contract/recover.ts';
import { type Context, sayJson, tellFreshness } from '../context.ts';
import { CommandError, EXIT, UsageError } from '../failure.ts';
import { showOperation } from '../output/operation.ts';
import { oneLine } from '../output/output.ts';
import { table } from '../output/table.ts';
import { type ChoiceOptions, readChoice, withChoiceOptions } from '../recover/choice.ts';
import { type ReleaseOptions, settle, withScaleOptions } from '../wait/settle.ts';
import { type CommandModule, collect, sameAs, spelling, subcommand } from './command.ts';
import * as deploy from './deploy.ts';
import * as history from './history.ts';
import * as inspect from './inspect.ts';
import * as logs from './logs.ts';
import * as ps from './ps.ts';
import { removeStack } from './rm.ts';
import * as rollback from './rollback.ts';
import { listServices } from './services.ts';
import * as stacks from './stacks.ts';
import * as start from './start.ts';
import * as stop from './stop.ts';

interface Options extends ChoiceOptions, ReleaseOptions {
  keepData?: boolean;
  host?: string[];
  dryRun?: boolean;
}

function textOf(
  { style }: Context,
  { stack, at, items }: Omit<RestoredStack, 'services'>,
  dryRun: boolean,
): string {
  const rows = items.map(({ type, name, result, detail }) => {
    const text = dryRun && result === 'restored' ? 'would be restored' : result;
    return [type, name, result === 'missing' ? { text, paint: style.bad } : text, detail ?? ''];
  });
  return `${dryRun ? `the backup of ${stack} is from ${at}\n` : ''}${table(['type', 'name', 'result', 'what'], rows, style)}`;
}

async function restore(context: Context, stack: string, options: Options): Promise<number> {
  const { keepData = false, host: hosts = [], dryRun = false, detach = false } = options;
  const body = { ...(await readChoice(context, options)), keepData, hosts, dryRun };
  const lines = context.operation('POST /stacks/:stack/restore', { params: { stack }, body });
  const answer = await showOperation(context, lines, { cancels: () => true });
  const { services, ...data } = answer.data;
  const missing = data.items.filter(({ result }) => result === 'missing').length;
  if (!context.json) {
    context.say(textOf(context, data, dryRun));
    for (const note of data.notes) context.tell(`note: ${oneLine(note)}`);
    if (missing > 0)
      context.tell(`${missing} of ${data.items.length} not restored yet: follow the advice in the table`);
    tellFreshness(context, answer.freshness);
  }
  if (missing === 0 && !dryRun && !detach) return settle(context, services, options, { ...answer, data });
  if (context.json) sayJson(context, { ...answer, data, dryRun });
  return missing > 0 ? EXIT.failed : EXIT.done;
}

async function config(context: Context, stack: string): Promise<void> {
  const envelope = await context.call('GET /stacks/:stack/config', { params: { stack } });
  const { text, changed, deployer } = envelope.data;
  if (text === null) {
    const message = `${stack} has no current Compose file: \`shoal deploy\` stores one, and \`shoal inspect SERVICE\` shows what is running`;
    throw new CommandError({ code: 'NOT_FOUND', message });
  }
  if (context.json) return sayJson(context, envelope);
  context.say(text.replace(/\n$/, ''));
  if (deployer)
    context.tell(`note: the user ${deployer} wrote this file: review it before you deploy it as an admin`);
  if (changed.length > 0) context.tell(`note: changed since this file was deployed: ${changed.join(', ')}`);
  tellFreshness(context, envelope.freshness);
}

const ofStack = (command: Command, name: string, summary: string): Command =>
  command.command(name).description(summary).argument('<stack>', 'name of the stack');

export const examples: CommandModule['examples'] = [
  ...stacks.examples,
  ['shoal stack rm shop', 'remove a stack, and keep the data in its volumes'],
  ['shoal stack config shop', 'print the compose file as it was deployed'],
  ['shoal stack restore shop --from /mnt/backups', 'restore a stack; shoal asks for the password'],
  [
    'shoal stack restore shop --keep-data',
    'after the loss of a host, restore only the volumes that are gone',
  ],
  ['shoal stack restore shop --at 2d --dry-run', 'show what the backup from two days ago contains'],
];

const OTHER_TASKS = `
\`shoal deploy\` creates or updates a stack. Everyday commands such as \`shoal ps\`,
\`shoal logs\` and \`shoal rollback\` accept its name. \`shoal help\` lists them.`;

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command.addHelpText('after', OTHER_TASKS);
  subcommand(command, 'ls', 'list the stacks', stacks, act);
  spelling(command, 'deploy', 'deploy', deploy, act);
  for (const [name, module] of Object.entries({ ps, logs, inspect, history, rollback, stop, start }))
    spelling(command, name, `${name} STACK`, module, act, 'stack:');
  command
    .command('services', { hidden: true })
    .description(sameAs('shoal service ls --stack STACK'))
    .argument('<stack>', 'name of the stack')
    .action((stack: string) => act((context) => listServices(context, stack)));
  ofStack(
    command,
    'config',
    'print the Compose file of the last deploy, merged and with its variables filled in',
  ).action((stack: string) => act((context) => config(context, stack)));
  command
    .command('rm')
    .description(
      'remove stacks and keep their volumes; the volumes of a stack deployed with --expires are still deleted when it expires',
    )
    .argument('<stack...>', 'names of the stacks')
    .action((names: string[]) =>
      act(async (context) => {
        if (context.json && names.length > 1)
          throw new UsageError('--json prints one document: specify only one stack');
        for (const stack of names) await removeStack(context, stack);
      }),
    );
  const restoring = ofStack(command, 'restore', 'restore a stack and its data from a scheduled backup');
  withScaleOptions(withChoiceOptions(restoring))
    .option('--keep-data', 'keep the volumes that still have data, and restore only the others')
    .option(
      '--host <old=new>',
      'give a new host the volumes and constraints of an old one; repeatable',
      collect,
    )
    .option('--dry-run', 'show what would be restored, but change nothing')
    .action((stack: string, options: Options) => act((context) => restore(context, stack, options)));
};
