/**
 * Rules for ports that are open on every host: the kernel hands each connection to a task, on this host if
 * one runs here. They have a table of their own, which stays while an agent restarts.
 *
 * The client's own address arrives at the container, also from another host. That host's connections have a
 * mark and a zone, by which replies find their way back (`return-routes.ts`, rule E2).
 *
 * A packet that is on its way through these rules while they are replaced finds their maps empty. Such
 * packets are dropped, so that TCP sends them again.
 */
import { addressInBlock, blockCidr, ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import {
  BACKEND_LOOPBACK_RANGE,
  BACKEND_PORTS,
  GRPC_BACKEND_PORTS,
  type LoopbackBackend,
} from '../../../protocol/network/overlay/backends.ts';
import type { IngressPort } from '../../../protocol/network/overlay/ingress-ports.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  BRIDGES,
  MESH_PORT_FWMARK,
  NFT_PORTS_TABLE,
  quotedList,
  VXLAN_DEVICE,
} from '../../base/system/link-names.ts';
import { NFT_BLOCK_MASK, nftBlockSet, nftDeleteTable, nftElements } from './nft-text.ts';
import { blockMarkNumber } from './return-routes.ts';

/**
 * Makes one transaction that replaces all rules. `open`: ports that this host may open, since nobody else has
 * them. `resolvers`: the addresses at which port 53 stays with the agent.
 */
export function publishedPortRules(
  plan: OverlayPlan,
  open: readonly IngressPort[],
  resolvers: readonly string[] = [],
  dockerBridges: readonly string[] = [],
): string {
  const barred = barredPacket(dockerBridges);
  const skipDns =
    resolvers.length > 0
      ? `ip daddr { ${resolvers.join(', ')} } meta l4proto { tcp, udp } th dport 53 accept; `
      : '';
  const own = open.map((entry) => (entry.isSpread ? entry : { ...entry, to: nearest(plan, entry.to) }));
  const portSet = (name: string, has: (entry: IngressPort) => unknown): string => {
    const elements = nftElements(own.filter(has).map(({ protocol, port }) => `${protocol} . ${port}`));
    return `set ${name} { type inet_proto . inet_service; ${elements} }`;
  };
  return `
${NFT_DELETE_PORTS}
table ip ${NFT_PORTS_TABLE} {
  ${nftBlockSet('blocks', plan.leased)}
  set living { type ipv4_addr; ${nftElements(plan.living ?? [])} }
  ${portSet('shut', ({ to }) => to.length === 0)}
  ${portSet('served', ({ to }) => to.length > 0)}
  ${portSet('confined', ({ isConfined }) => isConfined)}
  ${own.map(chainOf).join('\n  ')}
  map entries { type inet_proto . inet_service : verdict; ${nftElements(own.map(leadOf))} }
  chain refuse { meta l4proto tcp reject with tcp reset; reject; }
  chain refuse_ended {
    ct direction reply return
    ip daddr @living return
    ${UNTRANSLATE}
    goto refuse
  }
  chain zones {
    type filter hook prerouting priority -250; policy accept;
    ${fromPeers(plan, '', 'ct original zone set', blockMarkNumber)}
  }
  chain marks {
    type filter hook prerouting priority -150; policy accept;
    ${fromPeers(plan, 'ct state new', 'ct mark set', (range, block) => MESH_PORT_FWMARK + blockMarkNumber(range, block))}
    ct direction reply ct mark ${MESH_PORT_FWMARK + 1}-${MESH_PORT_FWMARK + 0xffff} meta mark set ct mark
  }
  chain arriving { type nat hook prerouting priority -110; policy accept; ${skipDns}${barred} return; ${LEAD} }
  chain backends {
    ${(plan.backends ?? []).flatMap(backendRules).join('\n    ')}
  }
  chain departing {
    type nat hook output priority -110; policy accept;
    ip daddr ${BACKEND_LOOPBACK_RANGE} tcp dport { ${[...BACKEND_PORTS, ...GRPC_BACKEND_PORTS].join(', ')} } goto backends
    ${skipDns}${LEAD}
  }
  chain tunnelled { type filter hook prerouting priority -90; policy accept; ${tunnelled(plan)} }
  chain forward { type filter hook forward priority -20; policy accept; ct mark ${MESH_PORT_FWMARK} jump refuse_ended; }
  chain output { type filter hook output priority -20; policy accept; ${skipDns}${DROP_MISSED} ${endShut(plan)}${endUnhealthy(plan)}ct mark ${MESH_PORT_FWMARK} jump refuse_ended; }
  chain input { type filter hook input priority -20; policy accept; ${skipDns}${barred} goto refuse; ${DROP_MISSED} meta l4proto . th dport @shut goto refuse; }
  chain postrouting { type nat hook postrouting priority 80; policy accept; ct mark ${MESH_PORT_FWMARK} jump mask; }
  chain mask {
    ${masks(plan).join('\n    ')}
  }
}
`;
}

export const NFT_DELETE_PORTS = nftDeleteTable('ip', NFT_PORTS_TABLE);

/**
 * True if the ports are the same, and the only difference is more tasks behind ports that already had tasks.
 */
export function onlyAddsPortTasks(before: OverlayPlan, now: OverlayPlan): boolean {
  const portsOf = ({ entries = [], backends = [] }: OverlayPlan) => [...entries, ...backends];
  const shapeOf = (plan: OverlayPlan): string =>
    JSON.stringify([
      plan.block,
      plan.leased,
      plan.peers,
      portsOf(plan).map(({ to, ...port }) => [port, to.length > 0]),
    ]);
  const tasksOf = (plan: OverlayPlan) =>
    [plan.living, ...portsOf(plan).map(({ to }) => to)].map((to) => new Set(to));
  const later = tasksOf(now);
  return (
    shapeOf(before) === shapeOf(now) &&
    tasksOf(before).every((tasks, at) => [...tasks].every((task) => later[at]?.has(task)))
  );
}

/**
 * Gives a container's packet its first destination back. Where bridged packets pass the firewall, the kernel
 * does not translate a reset.
 */
const UNTRANSLATE = `iifname { ${quotedList(BRIDGES)} } meta l4proto tcp ip daddr set ct original ip daddr tcp dport set ct original proto-dst`;

/** A packet from outside for a port that only this host and its containers may reach (rule E1). */
const barredPacket = (dockerBridges: readonly string[]): string =>
  `meta l4proto . th dport @confined iifname != { ${quotedList(['lo', 'docker0', ...BRIDGES, ...dockerBridges])} }`;

const LEAD = 'fib daddr type local meta l4proto . th dport vmap @entries;';
/**
 * Drops a first packet that `LEAD` has missed, before connection tracking keeps it. The agent's own socket
 * would reset the connection.
 */
const DROP_MISSED =
  'ct state new ct status & dnat == 0 meta l4proto . th dport @served fib daddr type local drop;';

/** This host's own tasks, or all if none runs here. */
function nearest({ block }: OverlayPlan, to: readonly string[]): string[] {
  const own = to.filter((address) => ipBlockOf(address) === block);
  return own.length > 0 ? own : [...to];
}

const nameOf = ({ protocol, port }: IngressPort): string => `${protocol}_${port}`;
const leadOf = (entry: IngressPort): string => `${entry.protocol} . ${entry.port} : jump ${nameOf(entry)}`;

function chainOf(entry: IngressPort): string {
  const { protocol, to } = entry;
  if (to.length === 0) return `chain ${nameOf(entry)} { }`;
  return `chain ${nameOf(entry)} { ${handOver(protocol, entry, 'random')}; }`;
}

/**
 * Ends the connections that the proxy has opened before a service got its access rule, such as WebSockets.
 */
function endShut({ backends = [] }: OverlayPlan): string {
  const shut = backends.flatMap(({ prefix, isShut }) => (isShut ? `${prefix}0-${prefix}9` : []));
  return shut.length === 0
    ? ''
    : `ct mark ${MESH_PORT_FWMARK} ct direction original ct original ip daddr { ${shut.join(', ')} } meta l4proto tcp reject with tcp reset; `;
}

/**
 * Ends the proxy's gRPC connections to unhealthy tasks. One stream would keep such a connection open, and new
 * calls would use it (rule E26).
 */
function endUnhealthy({ backends = [] }: OverlayPlan): string {
  const tasks = new Set(backends.flatMap(({ unhealthy = [] }) => unhealthy));
  if (tasks.size === 0) return '';
  const isGrpc = `meta l4proto tcp ct original ip daddr ${BACKEND_LOOPBACK_RANGE} ct original proto-dst { ${GRPC_BACKEND_PORTS.join(', ')} }`;
  return `ip daddr { ${[...tasks].join(', ')} } ${isGrpc} reject with tcp reset; `;
}

/**
 * Connections of the proxy go to all tasks in turn, since DNS may lead all visitors to one host. A port that
 * belongs to one release leads only to its tasks (rule E30).
 */
function backendRules({ prefix, shares = [], ...tasks }: LoopbackBackend): string[] {
  if (tasks.to.length === 0) return [];
  const isOfBackend = `ip daddr ${prefix}0-${prefix}9`;
  const ofReleases = shares.map(
    ({ ports, to }) =>
      `${isOfBackend} tcp dport { ${ports.join(', ')} } ${handOver('tcp', { ...tasks, to }, 'inc')}`,
  );
  return [...ofReleases, `${isOfBackend} ${handOver('tcp', tasks, 'inc')}`];
}

function handOver(
  protocol: string,
  { target, targets, to }: Pick<IngressPort, 'target' | 'targets' | 'to'>,
  order: 'random' | 'inc',
): string {
  const tasks = to.map((address, at) => `${at} : ${address} . ${targets?.[address] ?? target}`).join(', ');
  return `ct mark set ${MESH_PORT_FWMARK} meta l4proto ${protocol} dnat ip addr . port to numgen ${order} mod ${to.length} map { ${tasks} }`;
}

/**
 * Returns rules that set a zone or mark on outside clients' connections that another host has forwarded here.
 * They identify that host by its MAC address.
 */
function fromPeers(
  { peers, range }: OverlayPlan,
  condition: string,
  setting: string,
  numbered: (range: string, block: number) => number,
): string {
  if (peers.length === 0) return '';
  const values = peers.map(({ mac, block }) => `${mac} : ${numbered(range, block)}`);
  const taken = `iifname "${VXLAN_DEVICE}" ip saddr ${NFT_BLOCK_MASK} != @blocks ${condition}`;
  return `${taken} ${setting} ether saddr map { ${values.join(', ')} } accept
    ${taken} ether saddr { ${peers.map(({ mac }) => mac).join(', ')} } drop`;
}

/**
 * Sends connections through the tunnel even to hosts with a direct route: only then can the task's host tell
 * which host has forwarded them. A host with WireGuard may get such a route at any moment (rule X12).
 */
function tunnelled({ peers, range }: OverlayPlan): string {
  const direct = peers.filter(({ path, encryption }) => path === 'host-gw' || encryption);
  if (direct.length === 0) return '';
  const marks = direct.map(
    ({ block }) => `${blockCidr(block)} : ${MESH_PORT_FWMARK + blockMarkNumber(range, block)}`,
  );
  return `ct mark ${MESH_PORT_FWMARK} ct direction original ip saddr ${NFT_BLOCK_MASK} != @blocks meta mark set ip daddr map { ${marks.join(', ')} };`;
}

/**
 * Applies source NAT to clients whose replies would otherwise not return through this host: this host itself,
 * containers on the task's bridge, and the host that runs the task.
 */
function masks({ block, peers }: OverlayPlan): string[] {
  const snat = `snat to ${addressInBlock(block, 1)}`;
  return [
    `fib saddr type local ${snat}`,
    `ip saddr ${blockCidr(block)} ip daddr ${blockCidr(block)} ${snat}`,
    ...peers.map((peer) => `ip saddr ${peer.address} ip daddr ${blockCidr(peer.block)} ${snat}`),
  ];
}

/**
 * Finds the bridges of Docker's own networks in the text of /proc/net/dev. The rules name each, since `br-*`
 * would also admit a LAN behind `br-lan`.
 */
export const dockerBridgesIn = (devices: string): string[] =>
  (devices.match(/(?<=^\s*)br-[0-9a-f]{12}(?=:)/gm) ?? []).toSorted();
