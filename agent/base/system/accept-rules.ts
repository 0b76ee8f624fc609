/**
 * Maintains iptables rules that accept packets which other programs' rules would drop. They go into the chain
 * that drops, since an accept in a table of our own would not help. The chain DOCKER-USER belongs to the
 * administrator, and decides first (rule E2).
 */
import { readFileSync } from 'node:fs';
import { METRICS_PORT } from '../../../protocol/base/contract/names.ts';
import { WIREGUARD_PORT } from '../../../protocol/base/words/encryption.ts';
import {
  MESH_PORT_FWMARK_RANGE,
  MTU_CHECK_PORTS,
  VXLAN_DEVICE,
  VXLAN_PORT,
  WIREGUARD_DEVICE,
} from './link-names.ts';
import { execTool, type SystemTool, ToolTimedOut } from './tools.ts';

export interface AcceptRule {
  table: 'filter' | 'raw';
  chain: string;
  /** the match in the words of `iptables -S`, without comment and target */
  match: string;
  /**
   * returns how many rules of other programs must come before this one in the chain, or null to leave it out;
   * undefined: the rule is inserted first, and later rules may get ahead of it
   */
  place?: (rules: readonly string[]) => number | null | undefined;
}

const USER_CHAIN = 'DOCKER-USER';

/** The comment of our rules, by which they are found again. */
export const ACCEPT_RULE_COMMENT = 'shoal';
const DNS_PORT = 53;

/**
 * Lists the accept rules for the overlay network with this `range`. Docker drops packets between hosts'
 * containers. Firewalls such as ufw drop packets to the host: DNS queries of containers whose own agent is
 * down, and other hosts' checks of the agent's port and of the network. `links`: devices on which packets of
 * other hosts' containers arrive without the tunnel.
 */
export const overlayAcceptRules = (
  range: string,
  agentPort: number,
  servesMetrics = false,
  links: readonly string[] = [],
): AcceptRule[] => [
  { table: 'raw', chain: 'PREROUTING', match: `-s ${range} -d ${range}` },
  forwarded(`-s ${range} -d ${range}`),
  ...links.flatMap((link) => routedIn(`-s ${range} -d ${range} -i ${link}`)),
  // Clients of ports that are open on every host. Our own firewall has checked the marks and the tunnel's
  // packets.
  { table: 'raw', chain: 'PREROUTING', match: `-d ${range} -i ${VXLAN_DEVICE}` },
  forwarded(`-m connmark --mark ${MESH_PORT_FWMARK_RANGE}`),
  toPort('udp', DNS_PORT, `-s ${range} -d ${range}`),
  ...[
    DNS_PORT,
    agentPort,
    `${MTU_CHECK_PORTS.first}:${MTU_CHECK_PORTS.last}`,
    ...(servesMetrics ? [METRICS_PORT] : []),
  ].map((port) => toPort('tcp', port, `-s ${range} -d ${range}`)),
  // The tunnel's rule comes first, since nearly all packets are its own. Our own firewall has checked who
  // sent them.
  { table: 'filter', chain: 'INPUT', match: `-p udp -m udp --dport ${VXLAN_PORT}` },
];

/**
 * Lets in WireGuard's packets from any address: it answers only those of its peers, wherever a NAT router has
 * put them.
 */
export const WIREGUARD_ACCEPT_RULE: AcceptRule = {
  table: 'filter',
  chain: 'INPUT',
  match: `-p udp -m udp --dport ${WIREGUARD_PORT}`,
};

/**
 * Lets hosts of other sites reach the agent, also at a listening address outside the mesh's range (rule X8).
 */
export const crossSiteAcceptRule = (agentPort: number): AcceptRule =>
  toPort('tcp', agentPort, `-i ${WIREGUARD_DEVICE}`);

/** Lists the accept rules that let all containers of this host query its DNS server at this address. */
export const dnsAcceptRules = (address: string): AcceptRule[] =>
  (['udp', 'tcp'] as const).flatMap((protocol) => [
    toPort(protocol, DNS_PORT, `-d ${address}/32`),
    // Oracle Cloud rejects what the host's own network sends to link-local addresses. The answers go to this
    // address too.
    ...['--dport', '--sport'].map(
      (side): AcceptRule => ({
        table: 'filter',
        chain: 'OUTPUT',
        match: `-d ${address}/32 -o lo -p ${protocol} -m ${protocol} ${side} ${DNS_PORT}`,
        place: () => 0,
      }),
    ),
  ]);

const toPort = (protocol: 'udp' | 'tcp', port: number | string, match: string): AcceptRule => ({
  table: 'filter',
  chain: 'INPUT',
  match: `${match} -p ${protocol} -m ${protocol} --dport ${port}`,
  // Tailscale drops senders in 100.64.0.0/10, where the range of a mesh may lie, and puts its chain first at
  // each start.
  place: (rules) => (rules.includes('-j ts-input') ? 0 : undefined),
});

/** Accepts packets that DOCKER-USER has let pass, just before Docker's own rules would drop them. */
const forwarded = (match: string): AcceptRule => ({
  table: 'filter',
  chain: 'FORWARD',
  match,
  place: (rules) => {
    const user = rules.indexOf(`-j ${USER_CHAIN}`);
    // Without Docker's rules, only the administrator's are left to override.
    if (user < 0) return null;
    const docker = rules.findIndex((rule, at) => at > user && /-j DOCKER\S*$/.test(rule));
    return docker < 0 ? user + 1 : docker;
  },
});

/**
 * Exempts packets between containers from DOCKER-USER if they arrive on the same device as outside traffic,
 * which an administrator's rule for that device is meant to stop. The sender's host has filtered them.
 * Clients of published ports are never exempt.
 */
const routedIn = (match: string): AcceptRule[] =>
  ['! --ctstate DNAT', '--ctdir REPLY'].map((state) => ({
    table: 'filter',
    chain: USER_CHAIN,
    match: `${match} -m conntrack ${state}`,
    place: () => 0,
  }));

const FILTER = 'filter';
const TABLES = ['raw', FILTER] as const;

/** `iptables` is an alias of one of the other two. A host with both flavours of iptables has all three. */
const TOOLS = ['iptables', 'iptables-nft', 'iptables-legacy'] as const;
const LEGACY_TABLES = '/proc/net/ip_tables_names';

/** True once somebody has used the older flavour of iptables. */
export function hasLegacyIptables(): boolean {
  try {
    return readFileSync(LEGACY_TABLES, 'utf8').trim() !== '';
  } catch {
    // The kernel lacks the module, or this user isn't root and could not use those tables anyway.
    return false;
  }
}

/**
 * Makes the rules with the comment `mark` equal to `wanted`. Docker's rules may be in the tables of either
 * flavour of iptables, and packets pass both. If `isWhole` is false, only the table that Docker uses is
 * checked, since each table costs a process and takes the lock that Docker waits for.
 */
export async function syncAcceptRules(
  mark: string,
  wanted: readonly AcceptRule[],
  isWhole = true,
): Promise<void> {
  const isMixed = hasLegacyIptables();
  for (const tool of TOOLS) {
    // Asking the older flavour would create its tables.
    if (tool === 'iptables-legacy' && !isMixed) return;
    for (const table of isWhole ? TABLES : [FILTER]) await bringTable(tool, table, mark, wanted);
    if (!isMixed) return;
  }
}

/** Checks only the table that Docker uses in the older flavour, whose changes the kernel does not report. */
export async function syncLegacyAcceptRules(mark: string, wanted: readonly AcceptRule[]): Promise<void> {
  if (!hasLegacyIptables()) return;
  // A host with only this flavour may call it `iptables`.
  if (!(await bringTable('iptables-legacy', FILTER, mark, wanted)))
    await bringTable('iptables', FILTER, mark, wanted);
}

/** False: this host does not have this flavour, or its kernel does not have this table. */
async function bringTable(
  tool: SystemTool,
  table: string,
  mark: string,
  wanted: readonly AcceptRule[],
): Promise<boolean> {
  const iptables = (...words: string[]) => execTool(tool, ['-w', '-t', table, ...words]);
  const own = wanted.filter((opening) => opening.table === table);
  // Rules are inserted by number, and another program may have changed the chain meanwhile. So check once
  // more after a change.
  for (let round = 0; round < 2; round++) {
    const listed = await iptables('-S').catch((error) =>
      error instanceof ToolTimedOut ? Promise.reject(error) : null,
    );
    if (listed === null) return false;
    const changes = iptablesChanges(listed.split('\n'), mark, own);
    for (const change of changes) await iptables(...change.split(' '));
    if (!changes.some((change) => /^-I \S+ \d/.test(change))) break;
  }
  return true;
}

/**
 * Lists the arguments of the iptables commands that bring a table from its `listed` lines to the `wanted`
 * rules with this mark.
 */
export function iptablesChanges(
  listed: readonly string[],
  mark: string,
  wanted: readonly AcceptRule[],
): string[] {
  const comment = `-m comment --comment ${mark} -j`;
  const has = (chain: string): boolean =>
    listed.some((line) => line === `-N ${chain}` || line.startsWith(`-P ${chain} `));
  const chains = new Map<string, string[]>();
  const rulesIn = (chain: string): string[] => chains.get(chain) ?? [];
  for (const line of listed) {
    const [, chain, rule = ''] = /^-A (\S+) (.*)/.exec(line) ?? [];
    if (chain !== undefined)
      chains
        .set(chain, chains.get(chain) ?? [])
        .get(chain)
        ?.push(rule);
  }
  const changes: string[] = [];
  const kept = new Set<string>();
  for (const { chain, match, place } of wanted) {
    const [rule, rules] = [`${match} ${comment} ACCEPT`, rulesIn(chain)];
    const ahead = place?.(rules.filter(isForeign));
    if (!has(chain) || ahead === null) continue;
    kept.add(`${chain} ${rule}`);
    if (ahead !== undefined) changes.push(...moveTo(ahead, chain, rules, rule));
    else if (!rules.includes(rule)) changes.push(`-I ${chain} ${rule}`);
    if (!rules.includes(rule)) rules.unshift(rule);
    chains.set(chain, rules);
  }
  const held = [...chains].flatMap(([chain, rules]) =>
    rules.filter((rule) => rule.includes(comment)).map((rule) => `${chain} ${rule}`),
  );
  return [...changes, ...held.filter((rule) => !kept.has(rule)).map((rule) => `-D ${rule}`)];
}

const isForeign = (rule: string): boolean => !/--comment shoal(?:-\w+)? -j /.test(rule);

/**
 * Lists the commands that put a rule behind `ahead` rules of other programs, and changes `rules` as they
 * would.
 */
function moveTo(ahead: number, chain: string, rules: string[], rule: string): string[] {
  const foreignBefore = (at: number): number => rules.slice(0, at).filter(isForeign).length;
  const copies = rules.flatMap((one, at) => (one === rule ? at : []));
  if (copies.length > 0 && copies.every((at) => foreignBefore(at) === ahead)) return [];
  for (const at of copies.toReversed()) rules.splice(at, 1);
  let at = 0;
  for (let passed = 0; passed < ahead; at++) if (isForeign(rules[at] ?? '')) passed += 1;
  rules.splice(at, 0, rule);
  // Delete by text: a number could hit a rule of the administrator.
  return [...copies.map(() => `-D ${chain} ${rule}`), `-I ${chain} ${at + 1} ${rule}`];
}
