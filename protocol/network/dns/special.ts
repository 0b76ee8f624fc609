/** Private names outside our zone. Only the site's own resolvers can know them, if any (rule N10). */

import { parseIpv4, parseSubnet, subnetContains } from '../../base/addresses/subnet.ts';
import { relativeDnsName } from './name.ts';

/**
 * Domains that are private or special by RFC 6761, 6762, 7686 and 8375, and `.internal` by ICANN's resolution
 * of 2024.
 */
const PRIVATE_DOMAINS = ['localhost', 'internal', 'invalid', 'test', 'onion', 'local', 'home.arpa'];
/** Browsers ask for this name. If it has an address, they use DNS over HTTPS and no longer ask us. */
const CANARY = 'use-application-dns.net';
/** Subnets whose addresses have no public names (RFC 6303, 7793). */
const PRIVATE_SUBNETS = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.2.0/24',
  '192.168.0.0/16',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '240.0.0.0/4',
].map((text) => parseSubnet(text)!);
const REVERSE_IPV4 = 'in-addr.arpa';
/** Unique local, link-local and documentation addresses, and the zero and loopback addresses. */
const PRIVATE_REVERSE_IPV6 = [
  'd.f.ip6.arpa',
  '8.e.f.ip6.arpa',
  '9.e.f.ip6.arpa',
  'a.e.f.ip6.arpa',
  'b.e.f.ip6.arpa',
  '8.b.d.0.1.0.0.2.ip6.arpa',
  `${'0.'.repeat(31)}ip6.arpa`,
];

export const isLocalhost = (name: string): boolean => relativeDnsName('localhost', name) !== undefined;

/** Names that mean nothing anywhere. */
const NOWHERE = ['localhost', 'invalid', 'onion', CANARY];

/**
 * True for private names that a site may use for its own machines, as clouds do below `.internal` and
 * companies below `.local`.
 */
export const isIntranetName = (name: string): boolean =>
  isPrivateDnsName(name) && !NOWHERE.some((domain) => relativeDnsName(domain, name) !== undefined);

/**
 * True if public resolvers do not know the name. Single labels count as private, since they are short names
 * of private machines.
 */
export function isPrivateDnsName(name: string): boolean {
  if (name !== '' && !name.includes('.')) return true;
  if (name === CANARY) return true;
  if (PRIVATE_DOMAINS.some((domain) => relativeDnsName(domain, name) !== undefined)) return true;
  const reverse = relativeDnsName(REVERSE_IPV4, name);
  if (reverse !== undefined && reverse !== '') return isPrivateReverse(reverse);
  return PRIVATE_REVERSE_IPV6.some((domain) => relativeDnsName(domain, name) !== undefined);
}

/**
 * Reads the address from `1.0.17.172.in-addr.arpa`, here 172.17.0.1. Undefined: it is not a whole address.
 */
export function reversedAddress(name: string): string | undefined {
  const address = relativeDnsName(REVERSE_IPV4, name)?.split('.').reverse().join('.');
  return address !== undefined && parseIpv4(address) !== undefined ? address : undefined;
}

/**
 * Checks the address of a reverse name. Part of an address, such as `17.172`, stands for a subnet and is
 * judged by its first address.
 */
function isPrivateReverse(reverse: string): boolean {
  const octets = reverse.split('.').reverse().slice(0, 4);
  const address = parseIpv4([...octets, '0', '0', '0'].slice(0, 4).join('.'));
  return address !== undefined && PRIVATE_SUBNETS.some((subnet) => subnetContains(subnet, address));
}
