/**
 * `shoal dns NAME [--type TYPE]` asks the mesh's DNS and fails if the name does not exist. Also
 * `shoal dns setup`.
 */
import type { DnsAnswer, ServiceAddresses } from '../../protocol/base/contract/names.ts';
import { didYouMean } from '../../protocol/base/text/nearest.ts';
import { EXIT } from '../base/failure.ts';
import { table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import type { SetupOptions } from '../setup/resolver/setup.ts';
import type { CommandModule } from './command.ts';

const HEAD = ['name', 'type', 'ttl', 'data'];

const MISSES = {
  NXDOMAIN: 'there is no such name (NXDOMAIN)',
  SERVFAIL: 'this host cannot answer yet (SERVFAIL)',
};

/** Hint at the service that was probably meant; empty if the agent cannot list services. */
const meant = async (context: Context, name: string): Promise<string> => {
  const services = await context.call('GET /services', {}).catch(() => null);
  const [label = ''] = name.split('.').filter((part) => part !== 'tasks' && !/^(_.*|\d+)$/.test(part));
  const names = services?.data.map((service) => service.name.replace(`${service.stack}_`, ''));
  return didYouMean(label, names ?? []);
};

/** Says what tasks of other services get for the name, which differs from what this host gets. */
function addressLines({ name, addresses }: ServiceAddresses, { style }: Context): string {
  if (addresses.length === 0)
    return `For tasks, ${name} resolves to the addresses of its containers, which change when the containers are replaced; \`deploy: {endpoint_mode: vip}\` gives the service a stable virtual IP.`;
  const rows = addresses.map(({ address, replica, tasks }) => [
    address,
    replica === null ? name : `${name}.${replica}`,
    tasks
      .map((task) => `${task.name} on ${task.host} (${task.address}${task.isStarting ? ', starting' : ''})`)
      .join(', ') || { text: 'no task: connections are refused', paint: style.bad },
  ]);
  return `For tasks of other services, the name resolves to these virtual IPs, which stay the same when containers are replaced:\n${table(['address', 'of', 'leads to'], rows, style)}`;
}

const text = (answer: DnsAnswer, context: Context, guess: string): string =>
  recordLines(answer, context, guess) +
  (answer.service ? `\n\n${addressLines(answer.service, context)}` : '');

const recordLines = ({ name, type, status, answers }: DnsAnswer, context: Context, guess: string): string => {
  if (status !== 'NOERROR') return `${name} ${type}: ${MISSES[status]}${guess}`;
  if (answers.length === 0) return `${name} ${type}: the name exists, but has no record of this type`;
  const rows = answers.map((answer) => [answer.name, answer.type, `${answer.ttl} s`, answer.data]);
  return table(HEAD, rows, context.style);
};

export const examples: CommandModule['examples'] = [
  ['shoal dns web', 'addresses of a service, and the tasks behind them'],
  ['shoal dns 245.17.3.2', 'the service and the task behind an address, such as one from an nginx log'],
  ['shoal dns _80._tcp.web --type SRV', 'addresses and ports of a service'],
  ['shoal dns h1.hosts', 'address of a host'],
  ['shoal dns setup', "let programs on this host resolve the mesh's names"],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .usage('[options] <name>')
    .argument('<name>', 'the name to look up, such as web.shop.shoal.internal, or an IP address')
    .option('--type <type>', 'type of the records: A, AAAA, SRV, PTR, TXT ...', 'A')
    .action((name: string, { type }: { type: string }) =>
      act(async (context) => {
        const query = { type: type.toUpperCase() };
        const envelope = await context.call('GET /dns/:name', { params: { name }, query });
        const isThere = envelope.data.status === 'NOERROR';
        const guess = isThere || context.json ? '' : await meant(context, name);
        show(context, envelope, (answer) => text(answer, context, guess));
        return isThere ? EXIT.done : EXIT.failed;
      }),
    );
  command
    .command('setup')
    .description(
      "let programs on this host resolve the mesh's names; this changes systemd-resolved, NetworkManager's dnsmasq or /etc/resolv.conf",
    )
    .option('--remove', 'undo this change')
    .option('--dry-run', 'show what would change, but change nothing')
    .option('--root <dir>', 'change the files under this folder, such as a disk image of a host')
    .action((options: SetupOptions) =>
      act(async (context) => {
        const { setUp } = await import('../setup/resolver/setup.ts');
        await setUp(context, options);
      }, true),
    );
};
