/**
 * Keeps iptables rules that accept packets which other programs' rules would drop. They stand first in the chain that
 * drops, since an accept in a table of our own would not help.
 */
import { existsSync, readFileSync } from 'node:fs';
import { METRICS_PORT } from '../../protocol/contract/names.ts';
import { ECHO_PORTS, PORT_MARKS, TUNNEL, TUNNEL_PORT } from './names.ts';
import { run, type Tool } from './tools.ts';

interface Opening {
  table: 'filter' | 'raw';
  chain: string;
  /** the match in the words of `iptables -S`, without comment and target */
  match: string;
}

/** The comment of our rules, by which they are found again. */
export const MARK = 'shoal';
const DNS_PORT = 53;

/**
 * Lists the openings for the overlay network with this `range`. Docker drops packets between hosts' containers, and
 * firewalls such as ufw drop packets to the host: DNS questions of containers whose own agent is away, and other
 * hosts' checks of the agent's port and of the network.
 */
export const openingsOf = (range: string, agentPort: number, servesMetrics = false): Opening[] => [
  { table: 'raw', chain: 'PREROUTING', match: `-s ${range} -d ${range}` },
  { table: 'filter', chain: 'DOCKER-USER', match: `-s ${range} -d ${range}` },
  // Clients of ports that are open on every host. Our own firewall has checked the marks and the tunnel's packets.
  { table: 'raw', chain: 'PREROUTING', match: `-d ${range} -i ${TUNNEL}` },
  { table: 'filter', chain: 'DOCKER-USER', match: `-m connmark --mark ${PORT_MARKS}` },
  toPort('udp', DNS_PORT, `-s ${range} -d ${range}`),
  ...[
    DNS_PORT,
    agentPort,
    `${ECHO_PORTS.first}:${ECHO_PORTS.last}`,
    ...(servesMetrics ? [METRICS_PORT] : []),
  ].map((port) => toPort('tcp', port, `-s ${range} -d ${range}`)),
  // The tunnel's rule comes first, since nearly all packets are its own. Our own firewall has checked who sent them.
  { table: 'filter', chain: 'INPUT', match: `-p udp -m udp --dport ${TUNNEL_PORT}` },
];

/** Lists the openings that let containers anywhere on this host ask it for names. */
export const openingsOfNames = (address: string): Opening[] =>
  (['udp', 'tcp'] as const).map((protocol) => toPort(protocol, DNS_PORT, `-d ${address}/32`));

const toPort = (protocol: 'udp' | 'tcp', port: number | string, match: string): Opening => ({
  table: 'filter',
  chain: 'INPUT',
  match: `${match} -p ${protocol} -m ${protocol} --dport ${port}`,
});

const FILTER = 'filter';
const TABLES = ['raw', FILTER] as const;

/** The first is one of the other two. A host with both flavours of iptables has all three. */
const TOOLS = ['iptables', 'iptables-nft', 'iptables-legacy'] as const;
const LEGACY_TABLES = '/proc/net/ip_tables_names';

/** True once somebody has used the older flavour of iptables. */
export const hasLegacyTables = (): boolean =>
  existsSync(LEGACY_TABLES) && readFileSync(LEGACY_TABLES, 'utf8').trim() !== '';

/**
 * Brings the openings with this mark to `wanted`. Docker's rules may be in the tables of either flavour of iptables,
 * and packets pass both. `isWhole` false: check only the table that Docker uses, since each takes a process and the
 * lock that Docker waits for.
 */
export async function bringOpenings(mark: string, wanted: readonly Opening[], isWhole = true): Promise<void> {
  const isMixed = hasLegacyTables();
  for (const tool of TOOLS) {
    // Asking the older flavour would create its tables.
    if (tool === 'iptables-legacy' && !isMixed) return;
    for (const table of isWhole ? TABLES : [FILTER]) await bringTable(tool, table, mark, wanted);
    if (!isMixed) return;
  }
}

/** Checks only the table that Docker uses in the older flavour, whose changes the kernel does not report. */
export async function bringLegacyOpenings(mark: string, wanted: readonly Opening[]): Promise<void> {
  if (!hasLegacyTables()) return;
  // A host with only this flavour may call it `iptables`.
  if (!(await bringTable('iptables-legacy', FILTER, mark, wanted)))
    await bringTable('iptables', FILTER, mark, wanted);
}

/** False: this host does not have this flavour, or its kernel does not have this table. */
async function bringTable(
  tool: Tool,
  table: string,
  mark: string,
  wanted: readonly Opening[],
): Promise<boolean> {
  const end = ` -m comment --comment ${mark} -j ACCEPT`;
  const listed = await run(tool, ['-w', '-t', table, '-S']).catch(() => null);
  if (listed === null) return false;
  const lines = listed.split('\n');
  const held = lines.filter((line) => line.endsWith(end)).map((line) => line.slice('-A '.length));
  const rules = wanted
    .filter((opening) => opening.table === table)
    .filter(({ chain }) => lines.some((line) => line === `-N ${chain}` || line.startsWith(`-P ${chain} `)))
    .map(({ chain, match }) => `${chain} ${match}${end}`);
  const change = (verb: '-I' | '-D', rule: string) =>
    run(tool, ['-w', '-t', table, verb, ...rule.split(' ')]);
  for (const rule of rules) if (!held.includes(rule)) await change('-I', rule);
  for (const rule of held) if (!rules.includes(rule)) await change('-D', rule);
  return true;
}
