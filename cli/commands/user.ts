/** `shoal user [ls|add|update|rm]`: people and CI jobs that come in by an ssh key, with limited rights. */
import { resolve } from 'node:path';
import { Option } from 'commander';
import { RIGHTS, type Right } from '../../protocol/base/contract/rights.ts';
import type { UserChangeResult, UserInfo } from '../../protocol/base/contract/users.ts';
import { readSshKeys } from '../../protocol/base/formats/ssh-keys.ts';
import { badRequest, EXIT, UsageError } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { readTextFile, STDIN, TextFileError } from '../base/text/text-file.ts';
import { type Context, show } from '../connection/context.ts';
import { parseExpiry } from './arguments/expiry.ts';
import { type CommandModule, collect } from './command.ts';

type Flags = Partial<Record<'stack' | 'domain' | 'mount', string[]>> & {
  role: Right;
  access?: string;
  expires?: number;
};

interface UpdateFlags {
  key?: string;
  expires?: number | 'never';
}

const MAX_BYTES = 1024 * 1024;
const HEAD = ['user', 'role', 'stacks', 'may add', 'keys', 'expires', 'admitted on'];

const rowOf = ({
  name,
  role,
  stacks,
  domains,
  access,
  mounts,
  fingerprints,
  expiresAt,
  hosts,
}: UserInfo): string[] => [
  ...[name, role, role === 'admin' ? 'all' : stacks.join(', ')],
  [...domains.map((one) => (access === null ? one : `${one} (${access})`)), ...mounts].join(', '),
  fingerprints.join(', '),
  expiresAt === null ? 'never' : Date.parse(expiresAt) < Date.now() ? 'expired' : expiresAt.slice(0, 10),
  hosts.join(', '),
];

function tellNotes(context: Context, notes: readonly string[]): void {
  for (const note of context.json ? [] : notes) context.tell(`note: ${oneLine(note)}`);
}

async function list(context: Context): Promise<void> {
  const envelope = await context.call('GET /users', {});
  show(context, envelope, ({ users }) =>
    users.length === 0
      ? 'no users: add one with `shoal user add`'
      : table(HEAD, users.map(rowOf), context.style),
  );
  tellNotes(context, envelope.data.notes);
}

/** Reads the file here, so that a private key never leaves this machine. */
function keysIn(context: Context, file: string): string[] {
  const name = file === '-' ? 'standard input' : file;
  if (/^(?:ssh|ecdsa|sk)-\S+ AAAA/.test(file))
    throw badRequest('specify the key file, or "-" to read the key from standard input');
  try {
    const text = readTextFile(file === '-' ? STDIN : resolve(context.io.cwd, file), MAX_BYTES);
    const keys = readSshKeys(text);
    if ('why' in keys) throw badRequest(`${name}: ${keys.why}`);
    if (/^[^#\n]*\b(?:from|expiry-time)=|^[^#\n]*\b(?:cert-authority|verify-required)\b/im.test(text))
      context.tell(
        `note: ${name}: SSH key options such as from= are ignored, since only the key itself is stored`,
      );
    return keys;
  } catch (error) {
    throw error instanceof TextFileError ? badRequest(`${name}: ${error.message}`) : error;
  }
}

/** Returns the exit code. */
function confirmed(context: Context, { name, unconfirmed }: UserChangeResult): number {
  if (unconfirmed.length === 0) return EXIT.done;
  context.tell(
    `shoal: ${name} may keep their previous access on ${unconfirmed.join(', ')} until the change arrives there: \`shoal user ls\` shows which hosts are responding`,
  );
  return EXIT.failed;
}

async function add(context: Context, name: string, file: string, flags: Flags): Promise<number> {
  const { role, stack: stacks, domain: domains, mount: mounts, access, expires: expiresMs } = flags;
  const body = { name, keys: keysIn(context, file), role, stacks, domains, mounts, access, expiresMs };
  const envelope = await context.call('POST /users', { body });
  const { isNew, hosts, unconfirmed, notes } = envelope.data;
  const way =
    hosts.length > 0 ? `, who can log in to ${hosts.join(', ')}: \`shoal -H ssh://shoal@HOST ps\`` : '';
  show(
    context,
    envelope,
    () => `${isNew ? 'added' : 'replaced the keys and permissions of'} the user ${name}${way}`,
  );
  tellNotes(context, [
    ...notes,
    ...(isNew
      ? unconfirmed.map((host) => `${host} will let ${name} log in once it receives the change`)
      : []),
  ]);
  if (hosts.length > 0) return isNew ? EXIT.done : confirmed(context, envelope.data);
  context.tell(`shoal: ${name} cannot log in to any host yet`);
  return EXIT.failed;
}

async function update(context: Context, name: string, { key, expires }: UpdateFlags): Promise<number> {
  if (key === undefined && expires === undefined)
    throw new UsageError('specify what to change, with --key FILE or --expires DURATION');
  const keys = key === undefined ? undefined : keysIn(context, key);
  const body = { keys, expiresMs: expires === 'never' ? null : expires };
  const envelope = await context.call('POST /users/:name', { params: { name }, body });
  show(context, envelope, () => `updated the user ${name}, who keeps their permissions`);
  tellNotes(context, envelope.data.notes);
  return confirmed(context, envelope.data);
}

async function remove(context: Context, name: string): Promise<number> {
  const envelope = await context.call('DELETE /users/:name', { params: { name } });
  show(
    context,
    envelope,
    () =>
      `removed the user ${name}; their services keep running, and they may still know the secrets of those services`,
  );
  return confirmed(context, envelope.data);
}

export const examples: CommandModule['examples'] = [
  ['shoal user add ci ci.pub --role deploy --stack shop', 'let a CI job deploy one stack'],
  [
    'shoal user add support support.pub --role read --stack shop',
    'let somebody see the mesh, and the logs of a stack',
  ],
  ['shoal user rm ci', "revoke the user's access on all hosts"],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls', { isDefault: true })
    .description('list the users, and the hosts they can log in to')
    .action(() => act(list));
  command
    .command('add')
    .description('add a user, or replace all the keys and permissions of an existing one')
    .argument('<name>', 'name of the user, as shown in events')
    .argument('<file>', 'file with public SSH keys, one per line, or "-" for standard input')
    .addOption(
      new Option('--role <role>', 'what the user may do; an admin is root on all hosts')
        .choices(RIGHTS)
        .makeOptionMandatory(),
    )
    .option(
      '--stack <stack>',
      "a stack that the user may use; 'pr-*' matches all that start with pr-, and for the role read '*' matches all (repeatable)",
      collect,
    )
    .option(
      '--domain <domain>',
      "a domain that the user's services may use; '*.example.com' for any subdomain (repeatable)",
      collect,
    )
    .option('--access <rule>', 'the access rule that protects those domains')
    .option('--mount <folder>', 'a folder on the hosts that the user may mount (repeatable)', collect)
    .option('--expires <duration>', "how long the user's access lasts, such as 180d", parseExpiry)
    .action((name: string, file: string, flags: Flags) => act((context) => add(context, name, file, flags)));
  command
    .command('update')
    .description("change a user's keys or expiry date, and keep their permissions")
    .argument('<name>', 'name of the user')
    .option(
      '--key <file>',
      'file with the public SSH keys that replace the current ones, or "-" for standard input',
    )
    .option(
      '--expires <duration>',
      "how long the user's access lasts from now, such as 180d, or never",
      (text) => (text === 'never' ? text : parseExpiry(text)),
    )
    .action((name: string, flags: UpdateFlags) => act((context) => update(context, name, flags)));
  command
    .command('rm')
    .description('remove a user, and close their open logs and shells')
    .argument('<name>', 'name of the user')
    .action((name: string) => act((context) => remove(context, name)));
};
