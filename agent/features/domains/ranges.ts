/** Checks addresses and CIDR ranges, and finds an address in them. */
import { BlockList, isIP } from 'node:net';

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

function parse(range: string): { address: string; bits: number } | null {
  const [, address = '', written] = /^([\da-f.:]+)(?:\/(0|[1-9]\d*))?$/i.exec(range) ?? [];
  const most = isIP(address) === 6 ? 128 : 32;
  const bits = Number(written ?? most);
  return isIP(address) !== 0 && bits <= most ? { address, bits } : null;
}

/** Returns why a text cannot stand for trusted proxies, or null. */
export function rangeFault(range: string): string | null {
  const parsed = parse(range);
  if (parsed === null)
    return `trusted proxy '${range}': write an address, a range such as 10.0.0.0/24, cloudflare or private`;
  return parsed.bits === 0
    ? `trusted proxy '${range}' would trust every client: write the addresses of your CDN or load balancer`
    : null;
}

export function isIn(ranges: readonly string[], address: string): boolean {
  const list = new BlockList();
  for (const range of ranges.flatMap((one) => parse(one) ?? []))
    list.addSubnet(range.address, range.bits, familyOf(range.address));
  return list.check(address, familyOf(address));
}
