/** `shoal domains zone`: the DNS zones in which shoal keeps the records of domains. */
import type { Command } from 'commander';
import type { DnsZoneInfo, NewDnsZone } from '../../protocol/base/contract/zones.ts';
import { normalizeDomain } from '../../protocol/base/formats/route.ts';
import { readContent } from '../actions/files/read.ts';
import { badRequest, EXIT, UsageError } from '../base/failure.ts';
import { oneLine, type Style } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { decodeText, TextFileError } from '../base/text/text-file.ts';
import { ask } from '../connection/confirm.ts';
import { type Context, show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

/** The agent waits up to 45 s for the name servers. */
const DEADLINE_MS = 120_000;

type Flags = Partial<Record<'cloudflare' | 'rfc2136' | 'key' | 'apiUrl' | 'ttl', string>> & {
  certificatesOnly?: boolean;
  private?: boolean;
};

async function readKey(context: Context, zone: string, file: string | undefined): Promise<string> {
  try {
    return decodeText(await readContent(context, { kind: 'secret', name: `the key of ${zone}`, file }));
  } catch (error) {
    throw error instanceof TextFileError
      ? badRequest(`the file for the key of ${zone}: ${error.message}`)
      : error;
  }
}

/** The flags that belong to each provider: all of `needs`, and any of `allows`. */
const PROVIDER_FLAGS: Record<NewDnsZone['provider'], { needs: (keyof Flags)[]; allows: (keyof Flags)[] }> = {
  cloudflare: { needs: ['cloudflare'], allows: ['apiUrl'] },
  rfc2136: { needs: ['rfc2136', 'key'], allows: [] },
};

function providerOf(flags: Flags): NewDnsZone['provider'] {
  const isGiven = (flag: keyof Flags): boolean => flags[flag] !== undefined;
  const [named, ...others] = Object.entries(PROVIDER_FLAGS).filter(([, { needs, allows }]) =>
    [...needs, ...allows].some(isGiven),
  );
  if (!named || others.length > 0 || !named[1].needs.every(isGiven))
    throw new UsageError('specify one provider: --cloudflare FILE, or --rfc2136 SERVER with --key FILE');
  return named[0] as NewDnsZone['provider'];
}

async function add(context: Context, zone: string, flags: Flags): Promise<void> {
  const { cloudflare, rfc2136, key, apiUrl, ttl } = flags;
  const provider = providerOf(flags);
  if (ttl !== undefined && !/^\d+s?$/.test(ttl))
    throw new UsageError(`--ttl ${ttl}: use a number of seconds, such as 60`);
  const body = {
    zone,
    provider,
    key: await readKey(context, zone, key ?? cloudflare),
    server: rfc2136 ?? apiUrl,
    ttl: ttl === undefined ? undefined : Number.parseInt(ttl, 10),
    isCertificatesOnly: flags.certificatesOnly,
    isPrivate: flags.private,
  };
  const answer = await context.call('POST /zones', { body, deadlineMs: DEADLINE_MS });
  const what = flags.certificatesOnly ? 'answers DNS challenges' : 'manages the records of your domains';
  show(context, answer, (data) => `shoal ${what} in the zone ${data.zone}`);
  for (const note of answer.data.notes) context.tell(`note: ${oneLine(note)}`);
}

function zoneTable(zones: readonly DnsZoneInfo[], style: Style): string {
  if (zones.length === 0) return 'no zones: add one with `shoal domain zone add`';
  const rows = zones.map(({ name, provider, isCertificatesOnly, names, hosts, by }) => [
    name,
    provider ?? '',
    isCertificatesOnly ? 'certificates only' : String(names.length),
    [...new Set(hosts.flatMap(({ whyOut, addresses }) => (whyOut === null ? addresses : [])))].join(', '),
    by ?? '',
  ]);
  const lines = zones.flatMap(({ name, names, hosts, faults, notes }) => [
    ...(names.length > 0 ? hosts : []).flatMap((host) =>
      host.whyOut ? oneLine(`the DNS records in ${name} omit ${host.name}: ${host.whyOut}`) : [],
    ),
    ...faults.map((fault) => style.bad(oneLine(fault))),
    ...notes.map((note) => `note: ${oneLine(note)}`),
  ]);
  const head = ['zone', 'provider', 'names', 'addresses', 'kept by'];
  return [table(head, rows, style), ...new Set(lines)].join('\n');
}

async function take(context: Context, name: string, isSure: boolean): Promise<number> {
  const request = { params: { name }, deadlineMs: DEADLINE_MS };
  const call = (replace?: string[]) =>
    context.call('POST /domains/:name/take', { ...request, body: { replace }, isPreview: !replace });
  const { data } = await call();
  context.tell(`before: ${oneLine(data.before.join(', ')) || 'no records'}`);
  context.tell(`after:  ${data.after.join(', ')}`);
  const question = `Replace the records of ${name}?`;
  if (!isSure && !(await ask(context, `replaces the records of ${name}`, question))) {
    context.tell('nothing was changed');
    return EXIT.failed;
  }
  show(context, await call(data.before), () => `shoal manages the records of ${name} from now on`);
  return EXIT.done;
}

const list = async (context: Context): Promise<void> =>
  show(context, await context.call('GET /zones', {}), (zones) => zoneTable(zones, context.style));

async function remove(context: Context, zone: string): Promise<void> {
  const answer = await context.call('DELETE /zones/:zone', { params: { zone } });
  const result = 'its records stay but are no longer updated, and its wildcard certificates are not renewed';
  show(context, answer, ({ removed }) => `removed the key of ${removed}: ${result}`);
}

export function defineZone(zone: Command, act: Parameters<CommandModule['define']>[1]): void {
  zone.description('let shoal manage the DNS records of domains, and order wildcard certificates');
  zone.helpCommand('help [command]', 'show the help of a command');
  zone
    .command('ls', { isDefault: true })
    .description('list the zones, their addresses, and the hosts that are omitted')
    .action(() => act(list));
  zone
    .command('add')
    .description('check and store the key for a DNS zone, or replace its key and settings')
    .argument('<zone>', 'name of the zone, such as example.com')
    .option('--cloudflare <file>', 'file with an API token of Cloudflare; - for standard input')
    .option('--rfc2136 <server>', 'HOST[:PORT] of the primary name server: BIND, Knot or PowerDNS')
    .option('--key <file>', 'file with the TSIG key for that server; - for standard input')
    .option('--ttl <seconds>', 'TTL of the records (default: 60)')
    .option('--certificates-only', 'write only the DNS challenge records for certificates')
    .option('--private', 'do not check that public name servers have the zone')
    .option('--api-url <url>', "alternative URL of Cloudflare's API")
    .action((name: string, flags: Flags) => act((context) => add(context, normalizeDomain(name), flags)));
  zone
    .command('take')
    .description("replace a domain's existing DNS records with records that shoal manages")
    .argument('<domain>', 'a domain that is assigned to a service')
    .option('-y, --yes', 'do not ask for confirmation')
    .action((name: string, { yes = false }: { yes?: boolean }) =>
      act((context) => take(context, normalizeDomain(name), yes)),
    );
  zone
    .command('rm')
    .description('remove the key for a DNS zone, and leave its records in place')
    .argument('<zone>', 'name of the zone')
    .action((name: string) => act((context) => remove(context, name)));
}
