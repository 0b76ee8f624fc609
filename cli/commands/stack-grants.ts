/**
 * `shoal stack grant`, `grants` and `revoke`: what the deployers of a stack may use beyond the stack itself.
 */
import { GRANT_KINDS, type GrantInfo, type GrantKind } from '../../protocol/base/contract/users.ts';
import { grantText } from '../../protocol/base/formats/grants.ts';
import { UsageError } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { type CommandModule, collect } from './command.ts';

type Flags = Partial<Record<GrantKind, string[]>>;

const HEAD = ['stack', 'kind', 'name', 'used by'];

const FLAGS: Record<GrantKind, string> = {
  port: 'a published port, such as 8080, 53/udp or 127.0.0.1:8080',
  domain: 'a domain, with its path if it has one',
  secret: 'an external secret',
  config: 'an external config',
  network: 'an external network',
  volume: 'a volume by its full name; NAME:ro for reading only',
};

const VERBS = [
  ['grant', "let a stack's deployers use ports, domains, secrets, configs, networks or volumes"],
  ['revoke', 'end grants of a stack; its services keep what they have until a deploy drops it'],
] as const;

const rowOf = ({ stack, kind, name, access, usedBy }: GrantInfo): string[] => [
  stack,
  kind,
  access ? `${name} (${access})` : name,
  usedBy.join(', '),
];

async function list(context: Context, stack: string | undefined): Promise<void> {
  const envelope = await context.call('GET /grants', { query: stack === undefined ? {} : { stack } });
  show(context, envelope, (grants) =>
    grants.length === 0
      ? 'no grants: add one with `shoal stack grant`'
      : table(HEAD, grants.map(rowOf), context.style),
  );
}

async function change(
  context: Context,
  verb: 'grant' | 'revoke',
  stack: string,
  flags: Flags,
): Promise<void> {
  const grants = GRANT_KINDS.flatMap((kind) => (flags[kind] ?? []).map((name) => ({ kind, name })));
  if (grants.length === 0)
    throw new UsageError(`specify what to ${verb}, such as --port 8080 or --secret mail_key`);
  const route = verb === 'grant' ? 'POST /grants' : 'POST /grants/revoke';
  const envelope = await context.call(route, { body: { stack, grants } });
  const things = envelope.data.grants.map(grantText).join(', ');
  show(context, envelope, () =>
    verb === 'grant' ? `granted ${things} to ${stack}` : `revoked ${things} from ${stack}`,
  );
  for (const note of context.json ? [] : envelope.data.notes) context.tell(`note: ${oneLine(note)}`);
}

export const defineGrants: CommandModule['define'] = (command, act) => {
  command
    .command('grants')
    .description('list what admins have granted to stacks, by a deploy or with `shoal stack grant`')
    .argument('[stack]', 'show only the grants of this stack')
    .action((stack: string | undefined) => act((context) => list(context, stack)));
  for (const [verb, summary] of VERBS) {
    const changing = command
      .command(verb)
      .description(summary)
      .argument('<stack>', "name of the stack; 'pr-*' matches all that start with pr-");
    for (const kind of GRANT_KINDS)
      changing.option(`--${kind} <${kind}>`, `${FLAGS[kind]} (repeatable)`, collect);
    changing.action((stack: string, flags: Flags) => act((context) => change(context, verb, stack, flags)));
  }
};
