/**
 * Answers from the main thread until a new DNS thread is ready. Only UDP is served, which nearly all clients
 * use. This module is loaded on demand, so that the agent does not keep the DNS code in memory twice.
 */
import type { MeshZone } from '../../../protocol/network/dns/zone.ts';
import type { DnsAddress, DnsWorkerSettings } from './messages.ts';
import { dnsResponderFromSettings } from './respond.ts';
import { listenDnsUdp } from './udp.ts';

/**
 * Starts answering, and returns the function that stops it and frees the ports. Addresses that cannot be
 * opened are left out.
 */
export async function serveDnsOnMainThread(
  zone: MeshZone,
  at: DnsAddress[],
  settings: DnsWorkerSettings,
): Promise<() => void> {
  const respond = dnsResponderFromSettings(zone, settings, () => at);
  const opened = await Promise.allSettled(at.map((address) => listenDnsUdp(address, respond)));
  return () => {
    for (const socket of opened) if (socket.status === 'fulfilled') socket.value.close();
  };
}
