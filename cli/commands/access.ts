/** `shoal access [ls|set|rm]`: the rules for who may visit a domain. */
import type { AccessRuleList, AccessRuleSubject } from '../../protocol/base/contract/access.ts';
import { unconfirmedRuleMessage } from '../../protocol/base/formats/domains.ts';
import { askHidden, readContent } from '../actions/files/read.ts';
import { badRequest, UsageError } from '../base/failure.ts';
import { oneLine, type Style } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { decodeText, TextFileError } from '../base/text/text-file.ts';
import { type Context, show } from '../connection/context.ts';
import { untilProtected } from '../follow/domains/access-rules.ts';
import { type CommandModule, collect } from './command.ts';

type Flags = Partial<
  Record<'allow' | 'header' | 'rmUser' | 'domain' | 'rmDomain' | 'except' | 'user', string[]>
> & {
  ask?: string;
  passwordStdin?: boolean;
};

function accessRuleName({ name, isDomain, only, except }: AccessRuleSubject): string {
  if (only) return `${name} (only ${only.join(' ')})`;
  return isDomain && except.length > 0 ? `${name} (except ${except.join(' ')})` : name;
}

function ruleTable({ rules, locks }: AccessRuleList, style: Style): string {
  const rows = rules.map(({ name, allow, users, ask }) => [
    ...[name, allow.join(', '), users.join(', '), ask ?? ''],
    locks.flatMap((accessRule) => (accessRule.rule === name ? accessRuleName(accessRule) : [])).join(', '),
  ]);
  const faults = locks.flatMap((accessRule) =>
    accessRule.fault
      ? `${accessRule.name}: ${accessRule.fault}`
      : accessRule.unconfirmed.length > 0
        ? unconfirmedRuleMessage(accessRule)
        : [],
  );
  const head =
    rows.length > 0
      ? table(['rule', 'allow', 'users', 'ask', 'locks'], rows, style)
      : 'no access rules: `shoal access set` creates one';
  return [head, ...faults.map((line) => style.bad(oneLine(line)))].join('\n');
}

async function passwordOf(context: Context, name: string, isPiped = false): Promise<string> {
  if (!isPiped && !context.io.stdin?.isTTY)
    throw new UsageError('there is no terminal to ask for the password: pass it with --password-stdin');
  if (!isPiped) return askHidden(context, `Password for ${name}`);
  try {
    return decodeText(await readContent(context, { kind: 'secret', name, file: '-' })).replace(/\r?\n$/, '');
  } catch (error) {
    throw error instanceof TextFileError ? badRequest('the password is not valid UTF-8') : error;
  }
}

const wordsIn = (values: string[] | undefined) => values?.flatMap((one) => one.match(/[^\s,]+/g) ?? []);

async function set(context: Context, name: string, flags: Flags): Promise<number> {
  const [login, ...more] = flags.user ?? [];
  if (more.length > 0 || (flags.passwordStdin && login === undefined))
    throw new UsageError('only one password can be set at a time: use --user only once');
  const user =
    login === undefined
      ? undefined
      : { name: login, password: await passwordOf(context, login, flags.passwordStdin) };
  const body = {
    name,
    user,
    ask: flags.ask,
    allow: wordsIn(flags.allow),
    headers: wordsIn(flags.header),
    removeUsers: flags.rmUser,
    domains: flags.domain?.flatMap((one) => one.split(',')),
    removeDomains: flags.rmDomain?.flatMap((one) => one.split(',')),
    except: wordsIn(flags.except),
  };
  const answer = await context.call('POST /access', { body });
  show(context, answer, () => `stored the access rule ${name}`);
  for (const note of answer.data.notes ?? []) context.tell(`note: ${oneLine(note)}`);
  if (flags.rmUser)
    context.tell(
      'note: existing WebSockets and streams of a service stay open until you run `shoal restart SERVICE`',
    );
  return untilProtected(context, ({ rule }) => rule === name);
}

export const examples: CommandModule['examples'] = [
  ['shoal access set office --allow 198.51.100.0/24', 'allow only these addresses'],
  ['shoal access set testers --user qa', 'ask visitors for a password'],
  ["shoal access set testers --domain '*.example.dev'", 'protect all names below this one'],
  ['shoal access set staff --ask auth_proxy:4180', 'let your own service sign visitors in'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls', { isDefault: true })
    .description('list the access rules, and the domains they protect')
    .action(() =>
      act(async (context) =>
        show(context, await context.call('GET /access', {}), (info) => ruleTable(info, context.style)),
      ),
    );
  command
    .command('set')
    .description('create or change an access rule, and wait until all proxies apply it')
    .argument('<rule>', 'name of the rule')
    .option(
      '--allow <ranges>',
      "addresses and CIDR ranges, which replace the current ones; '' for any (repeatable)",
      collect,
    )
    .option(
      '--domain <name>',
      "protect this domain, whoever deploys it; '*.example.com' for all names below (repeatable)",
      collect,
    )
    .option(
      '--except <path>',
      "leave only these paths of those domains open; '' for none (repeatable)",
      collect,
    )
    .option('--rm-domain <name>', 'stop protecting a domain (repeatable)', collect)
    .option('--user <name>', 'add a user, or change its password', collect)
    .option('--password-stdin', "read the user's password from standard input")
    .option('--rm-user <name>', 'remove a user (repeatable)', collect)
    .option(
      '--ask <service>',
      "SERVICE:PORT[/PATH] of an auth service that allows a request by answering 2xx; '' for none",
    )
    .option(
      '--header <name>',
      "a header of the auth service's response to pass on to tasks (repeatable)",
      collect,
    )
    .action((name: string, flags: Flags) => act((context) => set(context, name, flags)));
  command
    .command('rm')
    .description('remove an access rule that is no longer used')
    .argument('<rule>', 'name of the rule')
    .action((name: string) =>
      act(async (context) =>
        show(
          context,
          await context.call('DELETE /access/:name', { params: { name } }),
          () => `removed the access rule ${name}`,
        ),
      ),
    );
};
