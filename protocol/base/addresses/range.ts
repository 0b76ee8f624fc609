/** The mesh's range of container addresses, cut into one block of 256 addresses for each host. */
import { parseIpv4, parseSubnet, type Subnet } from './subnet.ts';

/** The first 24 bits of an address: `10.208.17.x` is in block 10 x 65536 + 208 x 256 + 17. */
export type IpBlock = number;

/** A range of addresses. `bits` is the length of its prefix, as in `10.208.0.0/12`. */
export interface AddressRange {
  first: IpBlock;
  bits: number;
}

export const BLOCK_PREFIX_BITS = 24;
/** Smallest and largest prefix: a /23 has blocks for two hosts, and no private range is wider than a /8. */
export const RANGE_PREFIX_LIMITS = { min: 8, max: 23 } as const;

export const blockCount = ({ bits }: AddressRange): number => 2 ** (BLOCK_PREFIX_BITS - bits);

export const isBlockInRange = (range: AddressRange, block: IpBlock): boolean =>
  block >= range.first && block < range.first + blockCount(range);

export const addressInBlock = (block: IpBlock, last: number): string =>
  [block >>> 16, (block >>> 8) & 255, block & 255, last].join('.');

/** Returns the block of an address. Undefined: the text is not an IPv4 address. */
export function ipBlockOf(address: string): IpBlock | undefined {
  const number = parseIpv4(address);
  return number === undefined ? undefined : number >>> 8;
}

export const blockCidr = (block: IpBlock): string => `${addressInBlock(block, 0)}/${BLOCK_PREFIX_BITS}`;

export const rangeCidr = ({ first, bits }: AddressRange): string => `${addressInBlock(first, 0)}/${bits}`;

/** Reads a range. Undefined: the text is not an IPv4 subnet of a fitting size. */
export function parseAddressRange(text: string): AddressRange | undefined {
  const subnet = parseSubnet(text);
  const bits = Number(text.split('/')[1]);
  if (!subnet || !(bits >= RANGE_PREFIX_LIMITS.min && bits <= RANGE_PREFIX_LIMITS.max)) return undefined;
  return { first: subnet.address >>> 8, bits };
}

const PRIVATE = ['10.0.0.0/8', '100.64.0.0/10', '172.16.0.0/12', '192.168.0.0/16', '198.18.0.0/15'].map(
  (text) => parseAddressRange(text)!,
);

/**
 * True for private ranges. With a public range, one member could hide addresses of the internet from all
 * hosts.
 */
export const isPrivateRange = ({ first, bits }: AddressRange): boolean =>
  first % blockCount({ first, bits }) === 0 &&
  PRIVATE.some((range) => bits >= range.bits && isBlockInRange(range, first));

/**
 * Ranges for a new mesh, all private. The first ones are hardly ever used by offices, clouds and Docker. The
 * last are Tailscale's.
 */
const CANDIDATES = [
  ...[208, 224, 192, 176, 160, 144, 128, 112, 96, 80, 64, 48, 32, 16, 0].map((at) => `10.${at}.0.0/12`),
  '198.18.0.0/15',
  ...[64, 80, 96, 112].map((at) => `100.${at}.0.0/12`),
].map((text) => parseAddressRange(text)!);

/** Returns the first range that overlaps none of these subnets, which are the routes of a host. */
export const findFreeRange = (taken: readonly Subnet[]): AddressRange | undefined =>
  CANDIDATES.find((range) => !taken.some((subnet) => touches(subnet, range.first, range.bits)));

export const overlapsBlock = (subnet: Subnet, block: IpBlock): boolean =>
  touches(subnet, block, BLOCK_PREFIX_BITS);

function touches(subnet: Subnet, first: IpBlock, bits: number): boolean {
  const address = first * 256;
  const mask = (0xffffffff << (32 - bits)) >>> 0;
  const common = (subnet.mask & mask) >>> 0;
  return (subnet.address & common) >>> 0 === (address & common) >>> 0;
}
