/**
 * Finds the resolvers for names outside the mesh: the host's resolvers, except this DNS server, and its
 * search domains.
 */
import { readFileSync, statSync } from 'node:fs';
import { BlockList, isIP, isIPv6 } from 'node:net';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { lowerCase } from '../../../protocol/network/dns/name.ts';
import type { DnsAddress } from './messages.ts';

const DNS_PORT = 53;
const RESOLV_CONF = '/etc/resolv.conf';
/** The servers behind systemd-resolved. Its stub on 127.0.0.53 would be one more step, and may ask us. */
const RESOLVED_CONF = '/run/systemd/resolve/resolv.conf';
const RESOLVED_STUBS = ['127.0.0.53', '127.0.0.54'];
/** The file is checked for changes at most this often. */
const CHECK_MS = 1_000;
/** Each search domain costs a query for every short name. Many C libraries have the same limit. */
const MAX_SEARCH_DOMAINS = 6;

/** Loopback, private and link-local addresses (RFC 1918, 3927, 4193, 4291, 6598). */
const SITE = new BlockList();
SITE.addSubnet('127.0.0.0', 8);
SITE.addAddress('::1', 'ipv6');
SITE.addSubnet('10.0.0.0', 8);
SITE.addSubnet('172.16.0.0', 12);
SITE.addSubnet('192.168.0.0', 16);
SITE.addSubnet('169.254.0.0', 16);
SITE.addSubnet('100.64.0.0', 10);
SITE.addSubnet('fc00::', 7, 'ipv6');
SITE.addSubnet('fe80::', 10, 'ipv6');

/**
 * True if the resolver is on this host or has a private address, so that it may be asked for private names.
 */
export const isPrivateResolver = ({ address }: DnsAddress): boolean =>
  SITE.check(address.replace(/%.*$/, ''), isIPv6(address) ? 'ipv6' : 'ipv4');

/** Returns the addresses after `nameserver`, in order. Other text is ignored. */
function parseResolvConf(text: string): string[] {
  return text
    .split('\n')
    .map((line) => /^\s*nameserver\s+(\S+)/.exec(line)?.[1] ?? '')
    .filter((address) => isIP(address.replace(/%.*$/, '')) !== 0);
}

/** Returns the domains of the last `search` or `domain` line, which is the one that counts. */
export function searchDomainsIn(text: string): string[] {
  const [, line = ''] = [...text.matchAll(/^[ \t]*(?:search|domain)[ \t]([^#;\n]*)/gm)].at(-1) ?? [];
  const domains = line.split(/\s+/).map((word) => lowerCase(word).replace(/\.$/, ''));
  return [...new Set(domains)].filter((domain) => domain !== '').slice(0, MAX_SEARCH_DOMAINS);
}

export interface ResolverConfig {
  upstreams: DnsAddress[];
  searchDomains: string[];
}

/**
 * Returns the present settings: the `fixed` upstreams if given, else the host's, read again when their file
 * changes. `bound` are our own addresses, left out so that no question comes back to us.
 */
export function resolverConfigReader(
  fixed: DnsAddress[] | undefined,
  bound: () => DnsAddress[],
): () => ResolverConfig {
  let resolving: ResolverConfig = { upstreams: fixed ?? [], searchDomains: [] };
  if (fixed !== undefined) return () => resolving;
  let checkedMs = Number.NEGATIVE_INFINITY;
  let version = '';
  return () => {
    const nowMs = performance.now();
    if (nowMs - checkedMs < CHECK_MS) return resolving;
    checkedMs = nowMs;
    const own = ownAddresses(bound());
    const found = [versionOf(RESOLV_CONF), versionOf(RESOLVED_CONF), ...own].join(' ');
    if (found === version) return resolving;
    version = found;
    const text = readText(RESOLV_CONF);
    const upstreams = chooseUpstreams(text, readText(RESOLVED_CONF), own);
    resolving = { upstreams, searchDomains: searchDomainsIn(text) };
    return resolving;
  };
}

/** Chooses upstreams from the text of both files. `own`: addresses where we answer ourselves. */
export function chooseUpstreams(resolvConf: string, resolvedConf: string, own: Set<string>): DnsAddress[] {
  const listed = parseResolvConf(resolvConf);
  const stubbed = listed.some((address) => RESOLVED_STUBS.includes(address));
  const behind = stubbed ? parseResolvConf(resolvedConf) : [];
  return (behind.length > 0 ? behind : listed)
    .filter((address) => !own.has(address))
    .map((address) => ({ address, port: DNS_PORT }));
}

/**
 * Lists our own addresses with port 53. On another port, the resolver at the same address is another program.
 */
function ownAddresses(bound: DnsAddress[]): Set<string> {
  return new Set(bound.filter(({ port }) => port === DNS_PORT).map(({ address }) => address));
}

function versionOf(path: string): string {
  const stat = statSync(path, { throwIfNoEntry: false });
  return stat === undefined ? 'absent' : `${stat.ino}:${stat.mtimeMs}:${stat.size}`;
}

/** Returns no text if the file is missing: such a host has no upstreams. */
const readText = (path: string): string => tryOr('', () => readFileSync(path, 'utf8'));
