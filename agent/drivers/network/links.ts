/**
 * Brings the tunnel, neighbours, forwarding entries and routes to the plan, and changes only entries that
 * differ.
 */
import { readdir, readlink } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import {
  addressInBlock,
  blockCidr,
  type IpBlock,
  overlapsBlock,
} from '../../../protocol/base/addresses/range.ts';
import {
  parseIpv4,
  parseSubnet,
  type Subnet,
  subnetContains,
} from '../../../protocol/base/addresses/subnet.ts';
import type { OverlayPeer, OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { isWildcardAddress } from '../../base/system/address.ts';
import {
  IP_ROUTE_PROTO,
  OVERLAY_DEVICES,
  VXLAN_DEVICE,
  VXLAN_ID,
  VXLAN_OVERHEAD,
  VXLAN_PORT,
} from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';
import { readTunnelFdb, readTunnelState, type TunnelState } from './link-state.ts';
import type { Underlay } from './underlay.ts';

/** The kernel's folder with one entry for each device. */
const DEVICES_DIR = '/sys/class/net';

/** Entries that the kernel has or should have, as arguments of the commands `replace` and `delete`. */
export interface TunnelEntries {
  neighbours: string[];
  forwarding: string[];
  routes: string[];
}

/**
 * Programs the entries, and returns true if it has made a new tunnel. `isChanged`: the plan is new, so check
 * the forwarding entries too, which no other program changes.
 */
export async function programTunnel(
  plan: OverlayPlan,
  underlay: Underlay,
  isChanged: boolean,
): Promise<boolean> {
  const found = await readTunnelState();
  const isNew = await raiseTunnel(plan, underlay, found.tunnel);
  const wanted = wantedTunnelEntries(plan);
  // The neighbours and routes of a tunnel are deleted with it.
  const held: Omit<TunnelEntries, 'forwarding'> = isNew ? { neighbours: [], routes: [] } : found;
  await runIpBatch('ip', changes(held.neighbours, wanted.neighbours, firstWord, neighbourCommand));
  if (isNew || isChanged)
    await runIpBatch('bridge', changes(await readTunnelFdb(), wanted.forwarding, whole, forwardingCommand));
  const ways = changes(held.routes, wanted.routes, firstWord, routeCommand);
  await runIpBatch('ip', ways);
  if (ways.length > 0) await forgetDetours(wanted.routes.filter((route) => !held.routes.includes(route)));
  return isNew;
}

/**
 * Deletes connection-tracking entries that were made before the route existed. The kernel would keep sending
 * these connections out by the default route; without `conntrack` they must pause for a while.
 */
async function forgetDetours(routes: readonly string[]): Promise<void> {
  const forget = (block: string) => execTool('conntrack', ['--delete', '--src-nat', '--orig-dst', block]);
  // `conntrack` fails when it finds no entry.
  await Promise.allSettled(routes.map((route) => forget(firstWord(route))));
}

/** Deletes everything that `programTunnel` makes. Missing entries are no error. */
export async function removeTunnel(): Promise<void> {
  if ((await readTunnelState()).tunnel) await execTool('ip', ['link', 'delete', VXLAN_DEVICE]);
  await runIpBatch('ip', changes((await readTunnelState()).routes, [], firstWord, routeCommand));
}

/**
 * Makes the tunnel if its address, host or block differ, and returns true if it did. The tunnel's alias
 * contains what it was made from, and is written last.
 */
async function raiseTunnel(
  { mac, block }: OverlayPlan,
  underlay: Underlay,
  found: TunnelState['tunnel'],
): Promise<boolean> {
  const [end, mtu, { listen }] = [addressInBlock(block, 0), underlay.mtu(), underlay];
  // Let the kernel choose the source address by its routes, as heartbeats do: other hosts accept no other
  // address.
  const from = isWildcardAddress(listen.address) ? '' : `local ${listen.address} `;
  const alias = `shoal ${end} ${mac} ${from}mtu ${mtu}`;
  if (found?.alias === alias && found.isUp) return false;
  await runIpBatch('ip', [
    ...(found ? [`link delete ${VXLAN_DEVICE}`] : []),
    `link add ${VXLAN_DEVICE} address ${mac} type vxlan id ${VXLAN_ID} ${from}dstport ${VXLAN_PORT} nolearning`,
  ]);
  // A kernel without IPv6 refuses this, and does not need it.
  await execTool('ip', ['link', 'set', VXLAN_DEVICE, 'addrgenmode', 'none']).catch(() => undefined);
  if (await hasVmxnet3()) await execTool('ethtool', ['-K', VXLAN_DEVICE, 'tx-checksum-ip-generic', 'off']);
  await runIpBatch('ip', [
    `link set ${VXLAN_DEVICE} mtu ${mtu - VXLAN_OVERHEAD} up`,
    `address replace ${end}/32 dev ${VXLAN_DEVICE}`,
  ]);
  await execTool('ip', ['link', 'set', VXLAN_DEVICE, 'alias', alias]);
  return true;
}

/**
 * True if this host has VMware's vmxnet3 cards. They write wrong checksums into tunnels on unusual ports, so
 * the kernel must do it.
 */
async function hasVmxnet3(): Promise<boolean> {
  const devices = await readdir(DEVICES_DIR);
  const drivers = devices.map((device) => readlink(`${DEVICES_DIR}/${device}/device/driver`).catch(() => ''));
  return (await Promise.all(drivers)).some((driver) => driver.endsWith('/vmxnet3'));
}

/**
 * Lists the entries for the other hosts' blocks. A block that is already a network of this host keeps its
 * route, which may be the host's only way to others.
 *
 * A block without a peer, as of a failed host, leads into the tunnel too. No neighbour answers there, so its
 * packets stay off the default route even without the firewall (rule X3). An `unreachable` route would hide
 * them from the firewall, which resets their connections (rule L11).
 */
export function wantedTunnelEntries(plan: OverlayPlan, subnets = ownSubnets()): TunnelEntries {
  const gateway = addressInBlock(plan.block, 1);
  const links: TunnelEntries = { neighbours: [], forwarding: [], routes: [] };
  const elsewhere = blocksWithRouteClash(
    plan,
    subnets.map(({ subnet }) => subnet),
  );
  for (const peer of plan.peers) {
    if (elsewhere.includes(peer.block)) continue;
    const end = addressInBlock(peer.block, 0);
    links.neighbours.push(`${end} lladdr ${peer.mac}`);
    // Without WireGuard's route to that end the tunnel would lead into itself, and the kernel drops the
    // packet (rule X3).
    links.forwarding.push(`${peer.mac} dst ${peer.encryption?.sends ? end : peer.address}`);
    const link = peer.encryption?.sends ? undefined : linkTo(peer, subnets);
    const via = link ? `via ${peer.address} dev ${link}` : `via ${end} dev ${VXLAN_DEVICE} onlink`;
    const mtu = link ? peer.mtu : peer.mtu - VXLAN_OVERHEAD;
    links.routes.push(`${blockCidr(peer.block)} ${via} src ${gateway} mtu ${mtu}`);
  }
  const routed = new Set([plan.block, ...elsewhere, ...plan.peers.map(({ block }) => block)]);
  for (const block of plan.leased)
    if (!routed.has(block)) links.routes.push(`${blockCidr(block)} dev ${VXLAN_DEVICE}`);
  return links;
}

/**
 * Finds the mesh's blocks that this host already has other routes to; those routes stay. A route wider than
 * the whole range, such as 10.0.0.0/8, does not count.
 */
export function blocksWithRouteClash({ leased, range }: OverlayPlan, taken: readonly Subnet[]): IpBlock[] {
  const mask = parseSubnet(range)?.mask ?? 0;
  const narrow = taken.filter((subnet) => subnet.mask > mask);
  return leased.filter((block) => narrow.some((subnet) => overlapsBlock(subnet, block)));
}

/** A network of this host that is not ours. */
type OwnSubnet = { device: string; subnet: Subnet };

const ownSubnets = (): OwnSubnet[] =>
  Object.entries(networkInterfaces()).flatMap(([name, entries = []]) => {
    // A second address of a device may have its own name, such as `eth0:1`.
    const device = name.split(':')[0] ?? name;
    if (OVERLAY_DEVICES.includes(device)) return [];
    return entries.flatMap(({ cidr }) => {
      const subnet = parseSubnet(cidr ?? '');
      return subnet ? [{ device, subnet }] : [];
    });
  });

/**
 * Returns the device whose link the peer is on. Undefined: routers lie between, which do not know our blocks.
 */
function linkTo({ address, path }: OverlayPeer, subnets: OwnSubnet[]): string | undefined {
  const number = parseIpv4(address) ?? 0;
  return path === 'host-gw'
    ? subnets.find(({ subnet }) => subnetContains(subnet, number))?.device
    : undefined;
}

/** Lists the devices through which packets of other hosts' containers come without the tunnel. */
export function directRouteDevices({ peers }: OverlayPlan, known?: OwnSubnet[]): string[] {
  // Listing the host's networks waits for the kernel while Docker makes links.
  if (peers.every(({ path }) => path === 'vxlan')) return [];
  const subnets = known ?? ownSubnets();
  return [...new Set(peers.flatMap((peer) => linkTo(peer, subnets) ?? []))];
}

type Command = (verb: 'replace' | 'delete', entry: string) => string;

const neighbourCommand: Command = (verb, entry) =>
  `neigh ${verb} ${entry} dev ${VXLAN_DEVICE}${verb === 'replace' ? ' nud permanent' : ''}`;
const forwardingCommand: Command = (verb, entry) =>
  `fdb ${verb === 'replace' ? 'append' : 'delete'} ${entry} dev ${VXLAN_DEVICE} self${verb === 'replace' ? ' permanent' : ''}`;
/**
 * The metric puts our routes behind those of Docker's bridges: a block that this host has lost is still local
 * to containers in it.
 */
const routeCommand: Command = (verb, entry) =>
  `route ${verb} ${entry} proto ${IP_ROUTE_PROTO} metric ${IP_ROUTE_PROTO}`;

const whole = (entry: string): string => entry;
const firstWord = (entry: string): string => entry.split(' ')[0] ?? '';

/** Lists the commands that delete surplus entries and then replace wrong or missing ones. */
function changes(
  held: readonly string[],
  wanted: readonly string[],
  nameOf: (entry: string) => string,
  command: Command,
): string[] {
  const stays = new Set(wanted.map(nameOf));
  const surplus = held.map(nameOf).filter((name) => !stays.has(name));
  const missing = wanted.filter((entry) => !held.includes(entry));
  return [
    ...surplus.map((name) => command('delete', name)),
    ...missing.map((entry) => command('replace', entry)),
  ];
}

export async function runIpBatch(tool: 'ip' | 'bridge', lines: string[]): Promise<void> {
  if (lines.length > 0) await execTool(tool, ['-batch', '-'], `${lines.join('\n')}\n`);
}
