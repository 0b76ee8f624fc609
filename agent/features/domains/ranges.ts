/** Checks addresses and CIDR ranges, and finds an address in them. */

import { BlockList, isIP } from 'node:net';
import ipaddr from 'ipaddr.js';

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

function parse(range: string): { address: string; bits: number } | null {
  const [, address = '', written] = /^([\da-f.:]+)(?:\/(0|[1-9]\d*))?$/i.exec(range) ?? [];
  const most = isIP(address) === 6 ? 128 : 32;
  const bits = Number(written ?? most);
  return isIP(address) !== 0 && bits <= most ? { address, bits } : null;
}

/** Returns why a text cannot stand for trusted proxies, or null. */
export function trustedProxyRangeFault(range: string): string | null {
  const parsed = parse(range);
  if (parsed === null)
    return `trusted proxy '${range}': write an address, a range such as 10.0.0.0/24, cloudflare or private`;
  return parsed.bits === 0
    ? `trusted proxy '${range}' would trust every client: write the addresses of your CDN or load balancer`
    : null;
}

/** Returns why a text cannot stand for the visitors of an access rule, or null. */
export function allowedRangeFault(range: string): string | null {
  const { address = '', bits } = parse(range) ?? {};
  if (bits === undefined) return `'${range}': write an address, or a range such as 198.51.100.0/24`;
  if (bits === 0) return `'${range}' would allow everybody: list the address ranges of your visitors`;
  const family = isIP(address) === 6 ? ipaddr.IPv6 : ipaddr.IPv4;
  const first = family.networkAddressFromCIDR(`${address}/${bits}`).toString();
  return first === family.parse(address).toString()
    ? null
    : `'${range}' is not the start of a range: write ${address} for that address, or ${first}/${bits}`;
}

export function isInCidrRanges(ranges: readonly string[], address: string): boolean {
  const list = new BlockList();
  for (const range of ranges.flatMap((one) => parse(one) ?? []))
    list.addSubnet(range.address, range.bits, familyOf(range.address));
  return list.check(address, familyOf(address));
}
