/** `shoal stack restore`: brings a stack back from a scheduled backup, and waits until it runs. */
import type { RestoredStack } from '../../protocol/contract/recover.ts';
import { type Context, sayJson, tellFreshness } from '../context.ts';
import { EXIT, UsageError } from '../failure.ts';
import { showOperation } from '../output/operation.ts';
import { oneLine } from '../output/output.ts';
import { table } from '../output/table.ts';
import { type ChoiceOptions, readChoice, withChoiceOptions } from '../recover/choice.ts';
import { type ReleaseOptions, settle, withScaleOptions } from '../wait/settle.ts';
import { type CommandModule, collect } from './command.ts';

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
  return `${dryRun ? `the backup of ${stack} is of ${at}\n` : ''}${table(['type', 'name', 'result', 'what'], rows, style)}`;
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
    if (missing > 0) context.tell(`${missing} of ${data.items.length} not back yet: do what the table says`);
    tellFreshness(context, answer.freshness);
  }
  if (missing === 0 && !dryRun && !detach) return settle(context, services, options, { ...answer, data });
  if (context.json) sayJson(context, { ...answer, data, dryRun });
  return missing > 0 ? EXIT.failed : EXIT.done;
}

/** The subcommands of `docker stack`, and the commands that do the same here. */
const ELSEWHERE = new Map([
  ['deploy', 'shoal deploy'],
  ['ls', 'shoal stacks'],
  ['ps', 'shoal ps STACK'],
  ['rm', 'shoal rm --stack STACK'],
  ['services', 'shoal services --stack STACK'],
]);

export const examples: CommandModule['examples'] = [
  ['shoal stack restore shop --from /mnt/backups', 'bring a stack back; asks for the password'],
  [
    'shoal stack restore shop --keep-data',
    'after the loss of a host, restore only the volumes that are gone',
  ],
  ['shoal stack restore shop --at 2d --dry-run', 'show what the backup of two days ago holds'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command.on('command:*', ([name = '']: string[]) => {
    const here = ELSEWHERE.get(name);
    throw new UsageError(
      `no such command: stack ${name}; ${here ? `here it is \`${here}\`` : 'there is only `shoal stack restore`'}`,
    );
  });
  const restoring = command
    .command('restore')
    .description('bring a stack back from a scheduled backup, with its data')
    .argument('<stack>', 'name of the stack');
  withScaleOptions(withChoiceOptions(restoring))
    .option('--keep-data', 'use the volumes that have data as they are, and restore the rest')
    .option(
      '--host <old=new>',
      'give a new host the volumes and constraints of a former one; repeatable',
      collect,
    )
    .option('--dry-run', 'show what would be restored, but change nothing')
    .action((stack: string, options: Options) => act((context) => restore(context, stack, options)));
};
