/** Resolves a domain in public DNS, and finds addresses that do not lead to this mesh. */

import { Resolver } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { sampleDomainName } from '../../../protocol/base/formats/route.ts';
import { type FormerAddress, staleRecordsFault } from '../../../protocol/network/domains/retired.ts';
import { type CheckedDomain, type DomainFindings, judgeForeignAddress, reachesMesh } from './in-front.ts';
import { MESH_ID_PATH } from './proxy/config.ts';
import { askHttp } from './request.ts';

const DNS_MS = 800;
/** The lookup and the requests to its addresses stay within the two seconds that an API answer may take. */
const TOTAL_MS = 1_700;
const MAX_ADDRESSES = 32;

export interface DomainCheckContext {
  mesh: string;
  /** ranges of the trusted proxies */
  trusted: string[];
  /** by host address: why clients get no answer from that host, or null */
  hosts: ReadonlyMap<string, string | null>;
  former: FormerAddress[];
}

export async function checkDomainDns(
  domain: CheckedDomain,
  around: DomainCheckContext,
): Promise<DomainFindings & { addresses: string[]; pointsHere?: boolean; isAbandoned?: boolean }> {
  const name = sampleDomainName(domain.name);
  const startedAt = performance.now();
  const addresses = await resolveAddresses(name);
  if (addresses === null)
    return {
      addresses: [],
      faults: ['the DNS server of this host did not answer the query for the domain'],
      notes: [],
    };
  if (addresses.length === 0) {
    const record =
      around.trusted.length > 0
        ? 'a record that points to your CDN or load balancer'
        : 'an A record for each host';
    return { addresses, faults: [`the name does not resolve in DNS: add ${record}`], notes: [] };
  }
  const leftMs = TOTAL_MS - Math.min(DNS_MS, Math.round(performance.now() - startedAt));
  const tried = addresses.slice(0, MAX_ADDRESSES);
  const [ofFormer, ...found] = await Promise.all([
    abandonedFault(tried, name, around, leftMs),
    ...tried.map((one) => findingsAt(one, { ...domain, name }, around, leftMs)),
  ]);
  if (ofFormer) return { addresses, faults: [ofFormer], notes: [], isAbandoned: true };
  const all = (kind: 'faults' | 'notes'): string[] => [...new Set(found.flatMap((one) => one[kind]))];
  const failsHttps = found.some((one) => one.failsHttps);
  const pointsHere =
    failsHttps || found.some(({ faults }, at) => faults.length === 0 && isIPv4(addresses[at]!));
  return {
    addresses,
    pointsHere,
    faults: all('faults'),
    notes: all('notes'),
    ...(failsHttps && { failsHttps }),
  };
}

/**
 * The address of a former host may still lead to the mesh, as a floating address does, so it is asked first.
 */
async function abandonedFault(addresses: string[], name: string, around: DomainCheckContext, ms: number) {
  const fault = staleRecordsFault(addresses, around.former);
  if (fault === null) return null;
  const answers = await Promise.all(addresses.map((address) => askForMeshId(address, name, ms)));
  return answers.some((one) => reachesMesh(one, around.mesh)) ? null : fault;
}

/** Null: DNS does not answer. */
export async function resolveAddresses(name: string, ms = DNS_MS): Promise<string[] | null> {
  const resolver = new Resolver({ tries: 1 });
  const timer = setTimeout(() => resolver.cancel(), ms);
  const none = (error: NodeJS.ErrnoException) =>
    ['ENOTFOUND', 'ENODATA'].includes(`${error.code}`) ? [] : null;
  const [four, six] = await Promise.all([
    resolver.resolve4(name).catch(none),
    resolver.resolve6(name).catch(none),
  ]);
  clearTimeout(timer);
  return four && [...four.sort(), ...(six ?? []).sort()];
}

/**
 * Checks that an address leads to this mesh. An address of no host may belong to a router, load balancer or
 * CDN in front of the mesh, so it is asked for the mesh's id.
 */
async function findingsAt(
  address: string,
  domain: CheckedDomain,
  around: DomainCheckContext,
  ms: number,
): Promise<DomainFindings> {
  const known = around.hosts.get(address);
  if (known !== undefined)
    return { faults: known ? [`DNS points to ${address}, but ${known}`] : [], notes: [] };
  return judgeForeignAddress(address, domain, await askForMeshId(address, domain.name, ms), around);
}

/** Asks an address for the id of its mesh, as a visitor of the domain would. A failure gives its code. */
export async function askForMeshId(address: string, name: string, ms: number) {
  const request = { host: address, path: MESH_ID_PATH, headers: { host: name } };
  // The request has no secret, and the domain may have no certificate yet.
  const secure = { ...request, protocol: 'https:', servername: name, rejectUnauthorized: false };
  const [http = '', https = ''] = await Promise.all(
    [request, secure].map((options) => askHttp(options, ms).catch((error) => `${error.code}`)),
  );
  return { http, https };
}
