/**
 * Finds out how the engine reaches a registry, so that the agent's own requests keep to the engine's
 * settings.
 */
import { BlockList, isIP } from 'node:net';
import { familiarImageName, imageRegistry } from '../../../../protocol/base/formats/image-name.ts';
import { type ResolvedAddress, resolveHostname } from '../../../base/system/resolve-hostname.ts';
import { type DockerApi, getField, stringField } from './connection.ts';

/** `indirect`: by a proxy or a mirror, which only the engine can use. */
export type RegistryRoute = 'secure' | 'insecure' | 'indirect';

export interface RegistryRouter {
  /** Throws if the engine does not answer, or if the server's name has no address. */
  routeTo(image: string, server: string): Promise<RegistryRoute>;
  resolve(host: string): Promise<ResolvedAddress[]>;
}

/** The lookups of one deploy share answers for this long. */
const SHARED_MS = 2_000;

function shared<T>(find: (key: string) => Promise<T>): (key: string) => Promise<T> {
  const found = new Map<string, Promise<T>>();
  return (key) => {
    if (!found.has(key)) {
      found.set(key, find(key));
      setTimeout(() => found.delete(key), SHARED_MS).unref();
    }
    return found.get(key)!;
  };
}

export function createRegistryRouter(connection: DockerApi, ms: number): RegistryRouter {
  const ask = shared(() => connection.call('return its system info', ms, (docker) => docker.info()));
  const resolve = shared((host) => resolveHostname(host, ms));
  return {
    resolve,
    async routeTo(image, server) {
      const info = await ask('info');
      const config = getField(info, 'RegistryConfig');
      const host = server.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
      const hasProxy = stringField(info, 'HttpsProxy') || stringField(info, 'HttpProxy');
      if (hasProxy && !isExempt(host, server, stringField(info, 'NoProxy') ?? '')) return 'indirect';
      const registry = imageRegistry(familiarImageName(image));
      if (registry === null) return listIn(config, 'Mirrors').length > 0 ? 'indirect' : 'secure';
      const isSecure = getField(getField(getField(config, 'IndexConfigs'), registry), 'Secure');
      if (typeof isSecure === 'boolean') return isSecure ? 'secure' : 'insecure';
      return isAmong(await resolve(host), listIn(config, 'InsecureRegistryCIDRs')) ? 'insecure' : 'secure';
    },
  };
}

/** Reads NO_PROXY as the engine does. Loopback addresses never go by a proxy. */
function isExempt(host: string, server: string, noProxy: string): boolean {
  const entries = `localhost,127.0.0.0/8,::1,${noProxy}`.split(',').map((entry) => entry.trim());
  if (entries.some((entry) => ['*', host, server].includes(entry))) return true;
  if (!isIP(host)) return entries.some((entry) => entry && host.endsWith(entry.replace(/^\*?\.?/, '.')));
  const subnets = entries.filter((entry) => /^[\da-f.:]+\/\d+$/i.test(entry));
  return isAmong([{ address: host, family: isIP(host) }], subnets);
}

function listIn(config: unknown, key: string): string[] {
  const list = getField(config, key);
  return Array.isArray(list) ? list.map(String) : [];
}

function isAmong(addresses: readonly ResolvedAddress[], subnets: readonly string[]): boolean {
  const kindOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');
  const list = new BlockList();
  for (const [address = '', bits] of subnets.map((subnet) => subnet.split('/')))
    list.addSubnet(address, Number(bits), kindOf(address));
  return addresses.some(({ address }) => list.check(address, kindOf(address)));
}
