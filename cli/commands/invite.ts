/**
 * `shoal invite`: prints only the invite on standard output, so that scripts can pass it on. Also `ls` and
 * `rm`.
 */

import { text as readText } from 'node:stream/consumers';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { InviteInfo } from '../../protocol/base/contract/invites.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { UsageError } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { createConsent } from '../connection/consent.ts';
import { type Context, sayJson, show, tellFreshness } from '../connection/context.ts';
import type { InviteOptions } from '../setup/provision/cloud-init.ts';
import { parseExpiry } from './arguments/expiry.ts';
import { type CommandModule, collect } from './command.ts';

type Options = InviteOptions & { cloudInit?: boolean };

const parseUses = (text: string): number => {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError('Expected a whole number, 1 or more.');
  return Number(text);
};

const addOptions = (command: Command): Command =>
  command
    .addOption(
      new Option(
        '--role <role>',
        'role of the new host: an operator can change the mesh, a worker only runs tasks',
      ).choices(['operator', 'worker']),
    )
    .option('--expires <duration>', 'how long the invite is valid, such as 24h', parseExpiry)
    .option('--uses <number>', 'how many hosts may join with it (default: 1)', parseUses)
    .option('--yes', 'do not ask if a new host can open the port of a service with data')
    .option(
      '--cloud-init',
      'print user data that installs Docker and shoal on a new server, and joins it; needs --role, and for workers --uses',
    )
    .option('--script', "with --cloud-init: print a shell script, which keeps your provider's own steps")
    .option(
      '--package <url>',
      'with --cloud-init: where the server downloads shoal; repeat it for a second CPU architecture (default: this release)',
      collect,
    )
    .option(
      '--seed <name>',
      'with --cloud-init: a DNS name of your hosts, in case those in the invite are gone; repeatable',
      collect,
    );

const tellNotes = (context: Context, notes: string[] = []): void => {
  for (const note of notes) context.tell(`warning: ${oneLine(note)}`);
};

async function create(context: Context, options: Options): Promise<void> {
  if (options.cloudInit) {
    const { printUserData } = await import('../setup/provision/cloud-init.ts');
    return printUserData(context, options);
  }
  if (options.script || options.package || options.seed)
    throw new UsageError('--script, --package and --seed need --cloud-init');
  const { role, expires, uses } = options;
  const envelope = await createConsent(context, options.yes).send((confirm) =>
    context.call('POST /invite', { query: { confirm }, body: { role, expiresMs: expires, uses } }),
  );
  tellNotes(context, envelope.data.notes);
  if (context.json) return sayJson(context, envelope);
  context.say(envelope.data.invite);
  context.tell('start the agent on the new host, then run there: shoal join INVITE');
  tellFreshness(context, envelope.freshness);
}

const HEAD = ['id', 'role', 'made on', 'expires', 'used', 'hosts'];

const rowOf = ({ id, role, by, expiresAt, uses, hosts, isToken }: InviteInfo): string[] => [
  id,
  isToken ? `${role} (join token)` : role,
  by,
  `in ${durationText(Math.max(0, expiresAt - Date.now()))}`,
  uses === null ? `${hosts.length}` : `${hosts.length} of ${uses}`,
  hosts.join(', '),
];

const list = async (context: Context): Promise<void> =>
  show(context, await context.call('GET /invites', {}), (all) =>
    all.length === 0 ? 'no invites' : table(HEAD, all.map(rowOf), context.style),
  );

async function remove(context: Context, given: string[]): Promise<void> {
  const { stdin } = context.io;
  const piped = given.includes('-') && stdin ? (await readText(stdin)).trim() : '';
  const invites = given.map((one) => (one === '-' ? piped : one));
  if (invites.includes(''))
    throw new UsageError('an invite is empty: specify an id from `shoal invite ls`, or the full text');
  const envelope = await context.call('POST /invites/remove', { body: { invites } });
  show(
    context,
    envelope,
    ({ removed }) => `removed ${removed.join(', ')}; hosts that have already joined stay in the mesh`,
  );
  tellNotes(context, envelope.data.notes);
}

export const examples: CommandModule['examples'] = [
  ['shoal invite', 'invite one more host; valid for a day'],
  ['shoal invite --role worker --expires 7d', 'invite a host that cannot change anything in the mesh'],
  ['shoal invite --uses 5 --expires 10m', 'invite five hosts'],
  ['shoal invite --cloud-init --script --role worker --uses 3', 'print user data for three new servers'],
  ['shoal invite ls', 'list the invites, and the hosts that joined with them'],
  ['shoal invite rm 3kq8x0v2m7ha', 'revoke an invite that has leaked'],
];

export const define: CommandModule['define'] = (command, act) => {
  addOptions(command).action((options: Options) => act((context) => create(context, options)));
  command
    .command('ls')
    .description('list the invites that are still valid')
    .action(() => act(list));
  command
    .command('rm')
    .description('revoke invites; hosts that already joined with them stay in the mesh')
    .argument(
      '<invite...>',
      'an id from `shoal invite ls`, the full text of an invite, or - for standard input',
    )
    .action((given: string[]) => act((context) => remove(context, given)));
};
