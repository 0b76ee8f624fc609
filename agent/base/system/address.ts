/** Finds the addresses at which other hosts reach this machine. */
import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import type { Settings } from '../settings.ts';
import { isContainerInterface } from './link-names.ts';

/** Fallback for a machine without an address that other hosts can reach. */
const NOBODYS = '127.0.0.1';
const ROUTES = '/proc/net/route';

type Devices = ReturnType<typeof networkInterfaces>;

export const isWildcardAddress = (listen: string): boolean => listen === '0.0.0.0' || listen === '::';

/**
 * Picks the address to advertise: the one the agent listens on, else that of the default route's device.
 * Other devices may belong to hypervisors or VPNs.
 */
export function addressToAdvertise(
  listen: string,
  devices: Devices = networkInterfaces(),
  outward = defaultRouteDevice(),
): string {
  if (!isWildcardAddress(listen)) return listen;
  const all = hostAddresses(devices);
  return (all.find(({ device }) => device === outward) ?? all[0])?.address ?? NOBODYS;
}

/**
 * Returns the advertised address if a device has it. Otherwise, as behind NAT, returns that of the default
 * route.
 */
export function interfaceAddress({ advertise, listen }: Pick<Settings, 'advertise' | 'listen'>): string {
  const all = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
  return all.some(({ address }) => address === advertise) ? advertise : addressToAdvertise(listen.address);
}

/** Lists the IPv4 addresses of all devices but those of containers. */
export const hostAddresses = (
  devices: Devices = networkInterfaces(),
): { device: string; address: string }[] =>
  Object.entries(devices).flatMap(([device, entries = []]) =>
    isContainerInterface(device)
      ? []
      : entries
          .filter(({ internal, family, address }) => !internal && family === 'IPv4' && !isLinkLocal(address))
          .map(({ address }) => ({ device, address })),
  );

const isLinkLocal = (address: string): boolean => address.startsWith('169.254.');

/**
 * Names the device of the default route with the lowest metric. Undefined: there is no such route, or not
 * yet.
 */
export function defaultRouteDevice(
  routes = existsSync(ROUTES) ? readFileSync(ROUTES, 'utf8') : '',
): string | undefined {
  const defaults = routes
    .split('\n')
    .map((line) => line.split('\t'))
    .filter((columns) => columns[1] === '00000000' && columns[7] === '00000000')
    .sort((a, b) => Number(a[6]) - Number(b[6]));
  return defaults[0]?.[0];
}
