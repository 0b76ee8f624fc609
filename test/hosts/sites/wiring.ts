// Builds the network that layout.ts draws. Its internet leads only to the bed's hosts and to this machine's
// address on the bed's bridge.
import { addBridge, bridgeOf, gatewayOf, hears, rentedBridgeOf } from '../network.ts';
import { HEAL_MS, must, until } from '../run.ts';
import { setUp } from '../setup.ts';
import type { BedState } from '../state.ts';
import { pidOf, shIn, startBox } from './boxes.ts';
import {
  INTERNET_BYTE,
  isAtHome,
  isRented,
  type Line,
  prefixesOf,
  publicByte,
  ROUTER_BYTE,
  visibleAs,
} from './layout.ts';

const TOOLS = ['wirefilter', 'dpipe', 'vde_plug'] as const;
/** A full line queues packets for this long before it drops them, as a home modem does. */
const QUEUE_MS = 250;

const ROUTER_RULES = `table ip router {
  chain outward { type nat hook postrouting priority srcnat; oifname wan masquerade fully-random; }
  chain own {
    type filter hook input priority 0
    iifname wan ct state invalid drop
    iifname wan meta l4proto tcp reject with tcp reset
    iifname wan meta l4proto udp reject
  }
  chain passing {
    type filter hook forward priority 0
    ct state invalid drop
    iifname wan ct state new drop
  }
  chain faults { type filter hook forward priority -1; }
}`;

const DECOY_RULES = `table ip decoy {
  set seen { type ipv4_addr . inet_proto . inet_service; flags dynamic; counter; }
  chain own { type filter hook input priority 0; add @seen { ip saddr . meta l4proto . th dport }; }
}`;

const nft = (rules: string): string => `nft -f - <<END\n${rules}\nEND`;

/** Connects the sites of a bed, if it has any. Its bridge must exist. */
export async function wireSites(state: BedState): Promise<void> {
  const { name, subnet, sites } = state;
  if (!sites) return;
  const ready = await setUp(console.warn, TOOLS);
  if (!ready.ok) throw new Error(ready.why);
  await raiseInternet(state);
  const router = await startBox(name, 'router');
  await plug(subnet, bridgeOf(subnet), router, 'lan');
  await shIn(name, 'router', nft(ROUTER_RULES));
  if (sites.line) await laySlowLine(name, sites.line);
  else await inInternet(name, `ip link add line type veth peer name wan netns ${router}`);
  const { home, line } = prefixesOf(state);
  await shIn(name, 'internet', `ip address add ${line}.254/32 dev line; ip link set line up`);
  await shIn(name, 'router', `ip address add ${home}.${ROUTER_BYTE}/24 dev lan; ip link set lan up`);
  await dialIn(state);
  if (sites.decoy) await raiseDecoy(state);
}

/** Unlike `shIn`, this sees the PIDs of the other boxes. */
const inInternet = (bedName: string, script: string): Promise<string> =>
  must(['nsenter', '--net', '--target', `${pidOf(bedName, 'internet')}`, 'sh', '-ec', script]);

/**
 * Gives a box a link to a bridge. The outer end is named like that of a host, so it is removed with the
 * bridge.
 */
async function plug(subnet: number, bridge: string, pid: number, link: string): Promise<void> {
  const outer = `${bridgeOf(subnet)}h${link}`;
  await must(['ip', 'link', 'add', outer, 'type', 'veth', 'peer', 'name', link, 'netns', `${pid}`]);
  await must(['ip', 'link', 'set', outer, 'master', bridge, 'up']);
}

async function raiseInternet(state: BedState): Promise<void> {
  const { name, subnet } = state;
  const { home, rented, visible, line } = prefixesOf(state);
  const door = `${home}.${INTERNET_BYTE}`;
  const pid = await startBox(name, 'internet');
  await addBridge(rentedBridgeOf(subnet), subnet);
  await plug(subnet, rentedBridgeOf(subnet), pid, 'rented');
  await plug(subnet, bridgeOf(subnet), pid, 'door');
  const links = `ip address add ${rented}.254/24 dev rented; ip link set rented up
ip address add ${door} peer ${gatewayOf(subnet)} dev door; ip link set door up
ip route add blackhole default`;
  const rules = `table ip internet {
  chain private { type filter hook prerouting priority raw; iifname line ip daddr 10.0.0.0/8 drop; }
  chain faults { type filter hook forward priority 0; }
}`;
  await shIn(name, 'internet', `${links}\n${nft(rules)}`);
  if (state.sites?.cloud) await shIn(name, 'internet', nft(cloudRules(`${visible}.0/24`, `${rented}.0/24`)));
  // With these routes no packet for an address of the bed leaves this machine. They end with the bridge.
  for (const prefix of new Set([rented, visible, line]))
    await must(['ip', 'route', 'add', `${prefix}.${publicByte(subnet, 0)}/28`, 'via', door]);
}

const cloudRules = (outer: string, inner: string): string => `table ip cloud {
  chain inward { type nat hook prerouting priority dstnat; dnat ip prefix to ip daddr map { ${outer} : ${inner} }; }
  chain outward { type nat hook postrouting priority srcnat; snat ip prefix to ip saddr map { ${inner} : ${outer} }; }
}`;

/** Lays a line through wirefilter, since not every kernel has netem. */
async function laySlowLine(bedName: string, { delayMs, megabits }: Line): Promise<void> {
  const bytesPerSecond = Math.round((megabits * 1e6) / 8);
  const buffer = Math.round((bytesPerSecond * (delayMs + QUEUE_MS)) / 1000);
  // Without -N both directions share one queue.
  const filter = `wirefilter -N -d ${delayMs} -b ${bytesPerSecond} -c ${buffer}`;
  const wire = `dpipe vde_plug tap://line = ${filter} = vde_plug tap://wan`;
  // A real line does not slow down when the hosts are busy.
  await shIn(bedName, 'internet', `nice -n -15 ${wire} >/dev/null 2>&1 </dev/null &`);
  await until('wirefilter has made the line', HEAL_MS, async () => {
    const links = await shIn(bedName, 'internet', 'ip -brief link');
    return /^line /m.test(links) && /^wan /m.test(links);
  });
  await inInternet(bedName, `ip link set wan netns ${pidOf(bedName, 'router')}`);
}

async function raiseDecoy(state: BedState): Promise<void> {
  const { home } = prefixesOf(state);
  const pid = await startBox(state.name, 'decoy');
  const link = `ip link add decoy up type veth peer name eth0 netns ${pid}
ip address add 172.31.0.1/30 dev decoy; ip route add ${home}.0/24 via 172.31.0.2`;
  await inInternet(state.name, link);
  const addresses = `ip address add 172.31.0.2/30 dev eth0; ip link set eth0 up
ip route add default via 172.31.0.1; ip route add local ${home}.0/24 dev lo`;
  await shIn(state.name, 'decoy', `${addresses}\n${nft(DECOY_RULES)}`);
}

export const homeAddressOf = (state: BedState): string =>
  `${prefixesOf(state).line}.${publicByte(state.subnet, state.sites?.lease ?? 1)}`;

/**
 * Gives the router its public address anew. It forgets all connections, and packets for an earlier address
 * get lost.
 */
export async function dialIn(state: BedState): Promise<void> {
  const address = homeAddressOf(state);
  const provider = `${prefixesOf(state).line}.254`;
  await shIn(state.name, 'internet', `ip route flush dev line; ip route add ${address} dev line`);
  // The black hole keeps the router from answering that it has no route meanwhile.
  const script = `ip route replace blackhole default metric 9; ip link set wan up; ip address flush dev wan
ip address add ${address} peer ${provider} dev wan; ip route add default via ${provider}`;
  await shIn(state.name, 'router', script);
  // The kernel keeps the translations of a deleted address that had a peer.
  await shIn(state.name, 'router', 'conntrack --flush');
}

/**
 * Sets the faults of the line, and the part of a partition that lies between the sites, as the state says.
 */
export async function applyLineFaults(state: BedState): Promise<void> {
  const { name, sites } = state;
  if (!sites) return;
  const matches = sites.isCut ? [''] : sites.blocked;
  const onLine = matches.flatMap((match) => [`iifname line ${match}`, `oifname line ${match}`]);
  await shIn(name, 'internet', dropping('internet', onLine));
  await shIn(name, 'router', dropping('router', partedPairs(state)));
}

function dropping(table: string, matches: string[]): string {
  const rules = matches.map((match) => `add rule ip ${table} faults ${match} drop`);
  return nft([`flush chain ip ${table} faults`, ...rules].join('\n'));
}

/** Only the router can part such hosts, since beyond it all home hosts have one address. */
function partedPairs(state: BedState): string[] {
  const matches: string[] = [];
  for (const near of state.hosts.filter(({ index }) => isAtHome(state, index))) {
    for (const far of state.hosts.filter(({ index }) => isRented(state, index))) {
      const pair = `{ ${near.address}, ${visibleAs(state, far.address)} }`;
      if (!hears(state.groups, near.index, far.index)) matches.push(`ip saddr ${pair} ip daddr ${pair}`);
    }
  }
  return matches;
}
