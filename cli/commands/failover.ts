/** `shoal failover STACK`: starts a stack on its standby copies, and then keeps or undoes that. */

import { Option } from 'commander';
import type { ApiEnvelope } from '../../protocol/base/contract/api.ts';
import type { FailoverPlan } from '../../protocol/base/contract/failovers.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { deleteVolumes } from '../actions/delete-volumes.ts';
import { CommandError, EXIT, UsageError } from '../base/failure.ts';
import { ask, confirm } from '../connection/confirm.ts';
import { type Context, sayJson, show } from '../connection/context.ts';
import { parseTimeout } from '../follow/wait/settle.ts';
import { waitForSwitchedStack } from '../follow/wait/switched-stack.ts';
import type { CommandModule } from './command.ts';

/** The agent waits for the fence of each primary in turn. */
const ANSWER_MS = 120_000;

interface Options {
  to?: string;
  force?: boolean;
  keep?: boolean;
  delete?: boolean;
  undo?: boolean;
  yes?: boolean;
  timeout?: number;
  detach?: boolean;
}

function tellNotes(context: Context, notes: readonly string[]): void {
  if (!context.json) for (const note of notes) context.tell(`note: ${note}`);
}

function declined(context: Context): number {
  context.tell('nothing was changed');
  return EXIT.failed;
}

async function keep(context: Context, stack: string, options: Options): Promise<number> {
  const params = { stack };
  const { data: plan } = await context.call('GET /failovers/:stack/plan', {
    params,
    query: { action: 'keep' },
  });
  const doomed = options.delete ? plan.setAside : [];
  if (doomed.length > 0 && !options.yes) {
    const writes = plan.setAsideWrites?.join(' and ') || 'their last writes';
    const what = `${doomed.join(', ')}, with ${writes}, which no other copy has`;
    if (!(await confirm(context, what, `Delete ${what}?`))) return declined(context);
  }
  const answer = await context.call('POST /failovers/:stack', { params, body: { action: 'keep' } });
  if (!context.json) show(context, answer, ({ cost }) => cost);
  await deleteVolumes(context, doomed);
  if (context.json) sayJson(context, { ...answer, deleted: doomed });
  tellNotes(context, answer.data.notes);
  if (plan.setAside.length > doomed.length)
    tellNotes(context, [
      `the old data stays in ${plan.setAside.join(', ')} until \`${shoalCommand('failover', stack, '--keep', '--delete')}\` deletes it`,
    ]);
  return EXIT.done;
}

async function waitForStack(
  context: Context,
  stack: string,
  answer: ApiEnvelope<FailoverPlan>,
  timeoutMs: number | undefined,
): Promise<number> {
  const { waitsFor, notes } = await waitForSwitchedStack(context, stack, answer.data.volumes, timeoutMs);
  const hosts = [...new Set(answer.data.volumes.map(({ host }) => host))].join(' and ');
  const data = { ...answer.data, notes: [...answer.data.notes, ...notes] };
  if (context.json) sayJson(context, { ...answer, data, converged: waitsFor === null });
  else if (waitsFor === null) context.say(context.style.good(`${stack} runs with its data on ${hosts}`));
  tellNotes(context, notes);
  if (waitsFor === null) return EXIT.done;
  context.tell(`shoal: ${stack} has switched to ${hosts}, but ${waitsFor}`);
  return EXIT.failed;
}

async function switchData(context: Context, stack: string, options: Options): Promise<number> {
  const { to, force = false } = options;
  const params = { stack };
  const wish = { action: options.undo ? 'undo' : 'start', ...(to !== undefined && { to }) } as const;
  const { data: plan } = await context.call('GET /failovers/:stack/plan', { params, query: wish });
  if (plan.danger !== null && !force)
    throw new CommandError({
      code: 'BUSY',
      message: `${plan.danger}. Add --force only if you accept that, or know that the other host is off`,
    });
  if (plan.danger !== null) context.tell(`warning: ${plan.danger}`);
  tellNotes(context, plan.notes);
  if (!options.yes && !(await ask(context, `means that ${plan.cost}`, `${plan.cost}. Continue?`)))
    return declined(context);
  const answer = await context.call('POST /failovers/:stack', {
    params,
    body: { ...wish, force },
    deadlineMs: ANSWER_MS,
  });
  const added = answer.data.notes.filter((note) => !plan.notes.includes(note));
  if (options.undo) tellNotes(context, added);
  if (options.detach || (options.yes && !context.json)) show(context, answer, ({ cost }) => cost);
  return options.detach ? EXIT.done : waitForStack(context, stack, answer, options.timeout);
}

async function failover(context: Context, name: string, options: Options): Promise<number> {
  if (options.delete && !options.keep)
    throw new UsageError('--delete deletes the old data of a failover that you keep: add --keep');
  const stack = name.replace(/^stack:/, '');
  return options.keep ? keep(context, stack, options) : switchData(context, stack, options);
}

export const examples: CommandModule['examples'] = [
  ['shoal failover shop', 'start a stack on its standby copies, because its host is down'],
  ['shoal failover shop --keep', 'accept the lost writes, and clear the alert'],
  ['shoal failover shop --keep --delete', 'also delete the data that was set aside'],
  ['shoal failover shop --undo', 'go back to the data of the previous primary'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<stack>', 'name of a stack, or of a service that has none')
    .option('--to <host>', 'the standby host to use (default: the one with the newest copy)')
    .option('--force', 'continue although two hosts may then accept writes')
    .addOption(
      new Option('--keep', 'accept the lost writes, and clear the alert').conflicts(['undo', 'to', 'force']),
    )
    .option('--delete', 'with --keep: also delete the data that failovers have set aside')
    .addOption(
      new Option('--undo', 'go back to the previous primary, and set the present data aside').conflicts('to'),
    )
    .option('--yes', 'do not ask')
    .option('--timeout <duration>', 'longest time to wait for the tasks (default: 3m)', parseTimeout)
    .option('-d, --detach', 'do not wait for the tasks')
    .action((stack: string, options: Options) => act((context) => failover(context, stack, options)));
};
