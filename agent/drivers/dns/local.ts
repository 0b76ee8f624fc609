/** Opens the DNS of this host: where it listens, and which clients are local. */
import { readdirSync } from 'node:fs';
import { BlockList } from 'node:net';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Identity } from '../../base/keys/keys.ts';
import type { Settings } from '../../base/settings.ts';
import { isContainerInterface } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { allowDnsInFirewall, ensureLinkLocalDns, LINK_LOCAL_DNS } from './link-local.ts';
import { type Dns, startDns } from './server.ts';
import { readWaitingDnsClients } from './waiting.ts';

export async function openDns(
  settings: Pick<Settings, 'dns' | 'domain'>,
  identity: Pick<Identity, 'host'>,
  log: Log,
): Promise<Dns> {
  const isLinkLocal = settings.dns.some(({ address }) => address === LINK_LOCAL_DNS);
  const patient = isLinkLocal ? readWaitingDnsClients() : [];
  if (isLinkLocal) {
    const why = await ensureLinkLocalDns();
    if (why) log('warn', why);
    await allowDnsInFirewall().catch((error: Error) =>
      log(
        'warn',
        `cannot open the firewall for DNS, so containers may not be able to resolve names: ${error.message}`,
      ),
    );
  }
  const dns = await startDns({
    listen: settings.dns,
    domain: settings.domain,
    self: identity.host,
    localSubnets: localSubnets(),
    patient: await patient,
    log: (line) => log('warn', line),
  });
  if (settings.dns.length > 0 && !containerDnsAddress(dns))
    log('warn', 'DNS is not listening on port 53, so containers that start now cannot resolve mesh names');
  return dns;
}

/**
 * Returns the address that containers of this host ask, if there is one. The link-local address is preferred:
 * it is the same on every host.
 */
export function containerDnsAddress({ bound }: Dns): string | undefined {
  const usable = bound.filter(({ address, port }) => port === 53 && !address.startsWith('127.'));
  return (usable.find(({ address }) => address.startsWith('169.254.')) ?? usable[0])?.address;
}

const KERNEL_DEVICES = '/sys/class/net';

/**
 * True if only containers are connected to this bridge. Docker may use any bridge, such as `br0`, and other
 * ports may lead to whole hosts.
 */
function hasOnlyContainers(device: string, kernel: string): boolean {
  try {
    return readdirSync(`${kernel}/${device}/brif`).every((port) => port.startsWith('veth'));
  } catch {
    // The device is not a bridge, or is gone.
    return false;
  }
}

/**
 * Lists this host's addresses and the subnets of its container bridges. A client from there runs on this host
 * (rule N2).
 */
export function localSubnets(devices = networkInterfaces(), kernel = KERNEL_DEVICES): string[] {
  const found = ['127.0.0.0/8'];
  for (const [name, entries] of Object.entries(devices)) {
    for (const { family, address, cidr } of entries ?? []) {
      if (family !== 'IPv4') continue;
      found.push(address);
      if (cidr !== null && (isContainerInterface(name) || hasOnlyContainers(name, kernel))) found.push(cidr);
    }
  }
  return found;
}

/** Pause between two checks, since iptables starts a process each time. */
const OPEN_EVERY_MS = 60_000;

/**
 * Restores the firewall rules for DNS after a reload of the firewall, on hosts without the overlay network.
 * Elsewhere the overlay's own check restores them. The returned function stops the checks.
 */
export function keepDnsFirewallOpen({ bound }: Dns, everyMs = OPEN_EVERY_MS): () => Promise<void> {
  if (!bound.some(({ address }) => address === LINK_LOCAL_DNS)) return async () => undefined;
  const closing = new AbortController();
  const keep = async (): Promise<never> => {
    // Check again only after the last check has ended: two at once would add rules twice.
    for (;;) {
      await sleep(everyMs, undefined, { signal: closing.signal });
      await allowDnsInFirewall().catch(() => undefined);
    }
  };
  const kept = keep().catch(() => undefined);
  return () => {
    closing.abort();
    return kept;
  };
}

/**
 * Returns a function that tells DNS when the local subnets have changed; DNS then rebuilds its answers. The
 * function does nothing if it is given the address of a container in a known subnet, because listing network
 * devices is slow while the engine adds some.
 */
export function createSubnetUpdater(dns: Dns): (started?: string) => void {
  let told = '';
  let known = new BlockList();
  return (started) => {
    if (started !== undefined && known.check(started)) return;
    // Add the link-local address again: a program that configures the loopback device may have removed it.
    if (dns.bound.some(({ address }) => address === LINK_LOCAL_DNS)) void ensureLinkLocalDns();
    const subnets = localSubnets();
    if (subnets.join() === told) return;
    told = subnets.join();
    known = new BlockList();
    for (const [address = '', bits = '32'] of subnets.map((subnet) => subnet.split('/')))
      known.addSubnet(address, Number(bits));
    dns.setLocalSubnets(subnets);
  };
}
