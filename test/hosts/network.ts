// The cables between the hosts of a bed: one bridge, one link for each host, and their faults.
import { existsSync, writeFileSync } from 'node:fs';
import { switchOffBridgeFilter } from './bridge-filter.ts';
import { must, run } from './run.ts';
import { addressesFor, isRented, type Layout, nextHopOf } from './sites/layout.ts';
import { type BedState, type HostState, hostStateOf } from './state.ts';

/** Returns the machine's own address on the bridge, which is the hosts' gateway and leads nowhere. */
export function gatewayOf(subnet: number): string {
  return `10.77.${subnet}.254`;
}

/** Returns the address that a host has unless it is moved. */
export function firstAddress(subnet: number, index: number, sites?: Layout): string {
  return addressesFor({ subnet, sites }, index)[index - 1]!;
}

/** Throws unless an address lies in the bed's subnet and is free. */
export function checkAddress(state: BedState, index: number, address: string): void {
  const allowed = addressesFor(state, index);
  const last = allowed.at(-1)?.split('.')[3];
  if (!allowed.includes(address))
    throw new Error(`address ${address}: give h${index} one of ${allowed[0]} to .${last}`);
  const other = state.hosts.find((host) => host.address === address && host.index !== index);
  if (other) throw new Error(`address ${address} is h${other.index}'s: give h${index} another`);
}

export async function raiseBridge(subnet: number): Promise<void> {
  await addBridge(bridgeOf(subnet), subnet);
  await must(['ip', 'address', 'add', `${gatewayOf(subnet)}/24`, 'dev', bridgeOf(subnet)]);
}

export async function addBridge(bridge: string, subnet: number): Promise<void> {
  // A bridge without a fixed address takes one of its links, so it would change whenever a host is raised,
  // and answers would get lost.
  const mac = macOf(subnet, 254);
  // Without a querier, snooping would stop multicast between the hosts after some time.
  await must(['ip', 'link', 'add', bridge, 'address', mac, 'type', 'bridge', 'mcast_snooping', '0']);
  // Otherwise a machine that routes would connect two beds.
  writeFileSync(`/proc/sys/net/ipv4/conf/${bridge}/forwarding`, '0');
  await switchOffBridgeFilter();
  await must(['ip', 'link', 'set', bridge, 'up']);
}

/** Connects a host that has power to the bridge, with the faults of its cable. */
export async function joinNetwork(state: BedState, index: number, initPid: number): Promise<void> {
  const host = hostStateOf(state, index);
  const link = linkOf(state.subnet, index);
  const mac = macOf(state.subnet, index);
  const pair = `link add ${link} type veth peer name eth0 address ${mac} netns ${initPid}`;
  await ip([pair, `link set ${link} master ${bridgeFor(state, index)}`]);
  const inside = [`address add ${host.address}/24 dev eth0`, 'link set eth0 up'];
  await ip([...inside, `route add default via ${nextHopOf(state, index)}`], initPid);
  await restoreRules(initPid, [':SHOAL-BED -', '-A PREROUTING -i eth0 -j SHOAL-BED']);
  await applyFaults(state, index, initPid);
  if (!host.cut) await ip([`link set ${link} up`]);
}

/** Makes the link of a virtual machine: a tap device on the bridge. */
export async function addTap(state: BedState, index: number): Promise<void> {
  const link = linkOf(state.subnet, index);
  await removeLink(state.subnet, index);
  await ip([`tuntap add ${link} mode tap`, `link set ${link} master ${bridgeFor(state, index)}`]);
  if (!hostStateOf(state, index).cut) await setCable(state.subnet, index, 'up');
}

/** Pulls out or plugs in the cable at the bridge. */
export async function setCable(subnet: number, index: number, position: 'up' | 'down'): Promise<void> {
  await ip([`link set ${linkOf(subnet, index)} ${position}`]);
}

/** Deletes a host's link, and returns when it is gone. */
export async function removeLink(subnet: number, index: number): Promise<void> {
  // The kernel also deletes it, at some time after the host's namespace is gone.
  await run(['ip', 'link', 'delete', linkOf(subnet, index)]);
}

/** Deletes the bridge of a subnet and every link on it. */
export async function removeBridge(subnet: number): Promise<void> {
  const listed = await must(['ip', '-brief', 'link']);
  const names = listed.split('\n').map((line) => line.split(/[ @]/)[0] ?? '');
  const links = names.filter((name) => name.startsWith(`${bridgeOf(subnet)}h`));
  for (const name of [...links, bridgeOf(subnet)]) await run(['ip', 'link', 'delete', name]);
}

/**
 * Sets a host's losses and partitions as the state says. Packets are dropped on arrival, since dropping them
 * at the sender would give it an error. The rules match the sender's hardware address, which includes packets
 * of its containers, and come before connection tracking.
 */
export async function applyFaults(state: BedState, index: number, initPid: number): Promise<void> {
  // Naming the chain empties it. The rest of the table stays.
  await restoreRules(initPid, [':SHOAL-BED -', ...faultRules(state, hostStateOf(state, index))]);
}

async function restoreRules(initPid: number, lines: string[]): Promise<void> {
  const input = ['*raw', ...lines, 'COMMIT', ''].join('\n');
  const tools = ['iptables-restore', ...(existsSync('/proc/net/if_inet6') ? ['ip6tables-restore'] : [])];
  const enter = ['nsenter', '--target', String(initPid), '--net'];
  for (const tool of tools) await must([...enter, tool, '--noflush'], { input });
}

function faultRules(state: BedState, host: HostState): string[] {
  const deaf = state.hosts.filter((other) => other !== host && !hears(state.groups, host.index, other.index));
  const rules = deaf.map((other) => `-m mac --mac-source ${macOf(state.subnet, other.index)} -j DROP`);
  if (host.loss > 0) rules.push(`-m statistic --mode random --probability ${host.loss} -j DROP`);
  return rules.map((rule) => `-A SHOAL-BED ${rule}`);
}

export function hears(groups: number[][], one: number, other: number): boolean {
  const grouped = (index: number) => groups.some((group) => group.includes(index));
  const together = groups.some((group) => group.includes(one) && group.includes(other));
  return together || !grouped(one) || !grouped(other);
}

async function ip(lines: string[], initPid?: number): Promise<void> {
  const inside = initPid === undefined ? [] : ['nsenter', '--target', String(initPid), '--net'];
  await must([...inside, 'ip', '-batch', '-'], { input: `${lines.join('\n')}\n` });
}

export function bridgeOf(subnet: number): string {
  return `shoal${subnet}`;
}

/** Its name begins like those of the links, so it is removed with them. */
export function rentedBridgeOf(subnet: number): string {
  return `${bridgeOf(subnet)}hub`;
}

function bridgeFor(state: BedState, index: number): string {
  return isRented(state, index) ? rentedBridgeOf(state.subnet) : bridgeOf(state.subnet);
}

export function linkOf(subnet: number, index: number): string {
  return `shoal${subnet}h${index}`;
}

/**
 * Makes a hardware address that is the same after every power on, so that the other hosts' rules and caches
 * stay right.
 */
export function macOf(subnet: number, index: number): string {
  return `02:77:00:00:${hex(subnet)}:${hex(index)}`;
}

function hex(byte: number): string {
  return byte.toString(16).padStart(2, '0');
}
