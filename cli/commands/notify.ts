/**
 * `shoal notify`: adds, lists, removes, tests and pauses the targets of alerts. No output contains an
 * address.
 */

import { text as readText } from 'node:stream/consumers';
import { type Command, Option } from 'commander';
import {
  ALERT_TARGET_KINDS,
  type AlertTargetKind,
  type ListedAlertTarget,
  MAX_ALERT_PAUSE_MS,
} from '../../protocol/base/contract/notify.ts';
import { STORED_FILE_NAME_PATTERN } from '../../protocol/base/formats/files.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { askHidden } from '../actions/files/read.ts';
import { EXIT, UsageError } from '../base/failure.ts';
import { oneLine, type Style } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { duration } from './arguments/duration.ts';
import { type Act, type CommandModule, collect } from './command.ts';

const PAUSE_MS = 3_600_000;
/** A mail server has 90 s to confirm a mail. */
const TEST_MS = 100_000;

interface AddOptions {
  name?: string;
  kind?: AlertTargetKind;
  to?: string[];
  from?: string;
  every?: number;
}

/**
 * People write the address in place of the name, and errors end up in logs. So this error does not repeat its
 * input.
 */
function checked(names: string[]): string[] | undefined {
  if (!names.every((name) => STORED_FILE_NAME_PATTERN.test(name)))
    throw new UsageError(
      "use a target's name from `shoal notify ls`: it has only letters, digits, '_', '.' and '-'",
    );
  return names.length > 0 ? names : undefined;
}

async function addressOf(context: Context, [given, ...more]: string[]): Promise<string> {
  const { stdin } = context.io;
  if (more.length > 0) throw new UsageError('specify one address, in quotes; name the target with --name');
  if (given !== undefined && given !== '-') return given;
  const read = stdin?.isTTY ? await askHidden(context, 'Address') : stdin ? await readText(stdin) : '';
  if (read.trim() === '') throw new UsageError('the address is missing: use shoal notify add URL');
  return read.trim();
}

async function add(context: Context, given: string[], { every, ...options }: AddOptions): Promise<void> {
  if (options.name !== undefined) checked([options.name]);
  const { name, kind, to, from } = options;
  const body = { url: await addressOf(context, given), name, kind, to, from, everyMs: every };
  const envelope = await context.call('POST /notify', { body });
  show(
    context,
    envelope,
    (data) =>
      `${data.replaced ? 'replaced' : 'added'} the target ${data.name} (${data.kind}); try it with \`${shoalCommand('notify', 'test', data.name)}\``,
  );
  for (const note of envelope.data.notes) context.tell(`note: ${oneLine(note)}`);
}

function rowOf(target: ListedAlertTarget, style: Style): Cell[] {
  const { name, kind, everyMs, pausedUntil, lastSentAt, error, waiting, exposedTo } = target;
  const active = error === null ? 'active' : { text: 'failing', paint: style.bad };
  const notes = [
    error,
    waiting > 0 && `${waiting} ${waiting === 1 ? 'message queued' : 'messages queued'}`,
    exposedTo.length > 0 &&
      `${exposedTo.join(', ')} (now removed) had access to this target's address: replace the address`,
  ];
  return [
    name,
    everyMs === null ? (kind ?? '') : `${kind}, every ${durationText(everyMs)}`,
    pausedUntil === null ? active : `paused for ${durationText(pausedUntil - Date.now())}`,
    lastSentAt === null ? '' : `${durationText(Date.now() - lastSentAt)} ago`,
    notes.filter(Boolean).join('; '),
  ];
}

const list = async (context: Context): Promise<void> =>
  show(context, await context.call('GET /notify', {}), (all) =>
    all.length === 0
      ? 'no targets: add one with `shoal notify add URL`'
      : table(
          ['name', 'kind', 'state', 'last alert', 'note'],
          all.map((one) => rowOf(one, context.style)),
          context.style,
        ),
  );

async function remove(context: Context, name: string): Promise<void> {
  checked([name]);
  const envelope = await context.call('DELETE /notify/:name', { params: { name } });
  show(context, envelope, ({ removed }) => `removed the target ${removed}`);
}

async function test(context: Context, names: string[]): Promise<number> {
  const envelope = await context.call('POST /notify/test', {
    body: { names: checked(names) },
    deadlineMs: TEST_MS,
  });
  show(context, envelope, (all) =>
    all
      .map(({ name, error }) =>
        error === null ? `${name}: sent` : context.style.bad(`${name}: ${oneLine(error)}`),
      )
      .join('\n'),
  );
  return envelope.data.some(({ error }) => error !== null) ? EXIT.failed : EXIT.done;
}

async function pause(context: Context, names: string[], forMs: number): Promise<void> {
  const envelope = await context.call('POST /notify/pause', { body: { names: checked(names), forMs } });
  show(context, envelope, (data) => {
    const all = data.names.join(', ');
    if (forMs === 0) return all ? `resumed ${all}` : 'nothing was paused';
    return all
      ? `paused ${all} for ${durationText(forMs)}; run \`shoal notify resume\` to resume sooner`
      : 'nothing to pause: targets of the kind `watcher` are never paused';
  });
}

export const examples: CommandModule['examples'] = [
  ['shoal notify add https://ntfy.sh/TOPIC', 'notify a phone when something is wrong'],
  ['shoal notify add --name team - < slack-url', "keep the address out of the shell's history"],
  ['shoal notify add smtp://USER:PASSWORD@SERVER --to ops@example.com', 'send mail'],
  [
    'shoal notify add --kind watcher https://hc-ping.com/ID',
    'ping an outside service that alerts you if all hosts go down',
  ],
  ['shoal notify test', 'send a test message to each target'],
  ['shoal notify pause --for 2h', 'send no alerts during maintenance'],
];

function defineAdd(command: Command, act: Act): void {
  command
    .command('add')
    .description('add a target for alerts: a webhook, ntfy, Slack, Discord, email or a watcher')
    .argument('[url]', 'the address; - reads it from standard input; shoal prompts for it if omitted')
    .allowExcessArguments()
    .option(
      '--name <label>',
      'name of the target (default: its kind); replaces an existing target with that name',
    )
    .addOption(
      new Option('--kind <kind>', 'the format of its messages; by default detected from the address').choices(
        ALERT_TARGET_KINDS,
      ),
    )
    .option('--to <address>', 'a recipient of mail; may be repeated', collect)
    .option('--from <address>', 'the sender of mail; by default the first recipient')
    .option(
      '--every <duration>',
      'how often to ping a target of the kind `watcher`; by default 1m',
      duration(86_400_000, '1d'),
    )
    .action((_url: string, options: AddOptions, { args }: Command) =>
      act((context) => add(context, args, options)),
    );
}

export const define: CommandModule['define'] = (command, act) => {
  defineAdd(command, act);
  command
    .command('ls')
    .description('list the targets, and whether messages reach them')
    .action(() => act(list));
  command
    .command('rm')
    .description('remove a target')
    .argument('<label>', 'a name from `shoal notify ls`')
    .action((name: string) => act((context) => remove(context, name)));
  const ofSome = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .argument('[label...]', 'names from `shoal notify ls`; by default all');
  ofSome('test', 'send a test message from the host that you are connected to').action((names: string[]) =>
    act((context) => test(context, names)),
  );
  ofSome('pause', 'send no alerts for a while')
    .option('--for <duration>', 'how long; by default 1h', duration(MAX_ALERT_PAUSE_MS, '30d'))
    .action((names: string[], options: { for?: number }) =>
      act((context) => pause(context, names, options.for ?? PAUSE_MS)),
    );
  ofSome('resume', 'resume alerts, and report the problems that remain').action((names: string[]) =>
    act((context) => pause(context, names, 0)),
  );
};
