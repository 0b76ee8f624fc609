/** Resolves a domain in public DNS, and finds addresses that do not lead to this mesh. */
import { Resolver } from 'node:dns/promises';
import { isWildcard } from '../../protocol/contract/route.ts';
import { MESH_PATH } from './proxy/config.ts';
import { askHttp } from './request.ts';

/**
 * Timeout for the DNS lookup, and again for the request to an address. Together they stay within the two seconds
 * that an API answer may take.
 */
const STEP_MS = 800;
const MOST_ADDRESSES = 32;

export interface Surroundings {
  mesh: string;
  /** by host address: why clients get no answer from that host, or null */
  hosts: ReadonlyMap<string, string | null>;
}

export async function lookUpName(
  name: string,
  around: Surroundings,
): Promise<{ addresses: string[]; faults: string[] }> {
  const addresses = await addressesOf(isWildcard(name) ? name.replace('*', 'any-name') : name);
  if (addresses === null)
    return { addresses: [], faults: ['the DNS server of this host gives no answer for the name'] };
  if (addresses.length === 0)
    return { addresses, faults: ['DNS does not know the name: add an A record for each host'] };
  const faults = await Promise.all(
    addresses.slice(0, MOST_ADDRESSES).map((one) => faultAt(one, name, around)),
  );
  return { addresses, faults: faults.filter((fault) => fault !== null) };
}

/** Null: DNS does not answer. */
async function addressesOf(name: string): Promise<string[] | null> {
  const resolver = new Resolver({ tries: 1 });
  const timer = setTimeout(() => resolver.cancel(), STEP_MS);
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
 * Checks that an address leads to this mesh. An address of no host may belong to a router or load balancer in front
 * of the mesh, so it is asked for the mesh's id.
 */
async function faultAt(address: string, name: string, { mesh, hosts }: Surroundings): Promise<string | null> {
  const known = hosts.get(address);
  if (known !== undefined) return known && `DNS leads to ${address}, but ${known}`;
  const asked = askHttp({ host: address, path: MESH_PATH, headers: { host: name } }, STEP_MS);
  if ((await asked.catch(() => null))?.text === mesh) return null;
  return `DNS leads to ${address}, where no proxy of this mesh answers on port 80: correct the record, or forward the port`;
}
