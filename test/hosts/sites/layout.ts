// The addresses of a bed with two sites. S is the bed's subnet. The public addresses come from the ranges for
// documentation.
//
//   home hosts ---- router ====== line ====== internet ---- rented hosts
//   10.77.S.x       198.51.100.x               |    |       203.0.113.x, or 10.78.S.x in a cloud
//       |                                      |  decoy
//       +------- this machine, 10.77.S.254 ----+
import { z } from 'zod';

const line = z.object({
  /** in each direction */
  delayMs: z.number(),
  megabits: z.number(),
});

const layout = z.object({
  /** The hosts behind the router. All others are rented. */
  home: z.array(z.number()),
  /** Absent: the line has no delay and no limit. */
  line: line.optional(),
  /** true: a machine beside the rented hosts has the private addresses of the home hosts */
  decoy: z.boolean().optional(),
  /** true: rented hosts have private addresses, to which their provider forwards the public ones */
  cloud: z.boolean().optional(),
});

export const SITES_STATE = layout.extend({
  /** which of the bed's public addresses the router has */
  lease: z.number(),
  isCut: z.boolean(),
  /** nft's matches of the packets that the line drops */
  blocked: z.array(z.string()),
});

export type Line = z.infer<typeof line>;
export type Layout = z.infer<typeof layout>;
export type SitesState = z.infer<typeof SITES_STATE>;

interface Network {
  subnet: number;
  sites?: Layout | undefined;
}

/** The last bytes of the router and of the internet on the bed's bridge. */
export const ROUTER_BYTE = 252;
export const INTERNET_BYTE = 253;

/** Each bed has a /28 of both public ranges, so only the first subnets can have sites. */
export const MAX_BEDS = 15;
export const MAX_ADDRESSES = 15;

/** Returns the last byte of a bed's public address. Number 0 is its network. */
export const publicByte = (subnet: number, number: number): number => subnet * (MAX_ADDRESSES + 1) + number;

export const isAtHome = ({ sites }: Network, index: number): boolean => sites?.home.includes(index) === true;

export const isRented = (network: Network, index: number): boolean =>
  network.sites !== undefined && !isAtHome(network, index);

/** Returns the first three bytes of each network. */
export function prefixesOf({ subnet, sites }: Network) {
  const visible = '203.0.113';
  const rented = sites?.cloud ? `10.78.${subnet}` : visible;
  return { home: `10.77.${subnet}`, line: '198.51.100', visible, rented };
}

const prefixOf = (network: Network, index: number): string =>
  prefixesOf(network)[isRented(network, index) ? 'rented' : 'home'];

/**
 * Lists the addresses that a host may have, also in a bed without sites. Host 1 begins with the first, and so
 * on.
 */
export function addressesFor(network: Network, index: number): string[] {
  const onBridge = network.sites ? ROUTER_BYTE - 1 : 253;
  const length = isRented(network, index) ? MAX_ADDRESSES : onBridge;
  const first = isRented(network, index) ? publicByte(network.subnet, 1) : 1;
  return Array.from({ length }, (_, at) => `${prefixOf(network, index)}.${first + at}`);
}

/** Returns the address of a host's default route. */
export const nextHopOf = (network: Network, index: number): string =>
  `${prefixOf(network, index)}.${isAtHome(network, index) ? ROUTER_BYTE : 254}`;

/** Returns the public address of the rented host with this address. */
export const visibleAs = (network: Network, address: string): string =>
  `${prefixesOf(network).visible}.${address.split('.')[3]}`;

export function checkLayout({ home }: Layout, hosts: number): void {
  if (hosts > MAX_ADDRESSES) throw new Error(`${hosts} hosts: with sites, ask for at most ${MAX_ADDRESSES}`);
  if (home.some((index) => index > hosts)) throw new Error(`home ${home}: there are only ${hosts} hosts`);
  if (new Set(home).size === hosts) throw new Error(`home ${home}: leave out a host, which is then rented`);
}
