/** Checks the network from one host: its own faults, and which hosts it reaches. */

import { readFileSync } from 'node:fs';
import { addressInBlock } from '../../../protocol/base/addresses/range.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { dialAddressOf } from '../../../protocol/membership/verdict/reachability.ts';
import { blockOfHost } from '../../../protocol/model/leases.ts';
import { errorText } from '../../base/system/error-text.ts';
import { checkHostNetworkDns } from '../dns/link-local.ts';
import { probeTcp } from '../mesh/probe.ts';
import { type EchoServer, type LargePacketResult, openEchoServer, probeLargePackets } from './echo.ts';
import type { FirewallCheck } from './firewall-check.ts';
import { checkVethLookup } from './link-watch.ts';
import type { OverlayDriver } from './network.ts';
import { checkTcpCleanupSupport } from './tcp-flows.ts';

const REACH_MS = 2_000;

export interface LocalCheckupReport {
  /** one line for each fault, with what to do */
  faults: string[];
  /** why this host does not use the fast path; absent if it does, or if its version does not report this */
  hindrance?: string | undefined;
  /**
   * where other hosts can send large packets during the check; null: this host is not on the overlay network
   */
  echo: { address: string; port: number } | null;
}

export interface CheckupPeer {
  host: string;
  address: string;
  port: number;
  echo: LocalCheckupReport['echo'];
}

/** Returns the addresses that this host's rows give for another host, or null if they have none. */
export function checkupPeerOf(state: State, host: HostId, echoPort: number | null): CheckupPeer | null {
  const at = dialAddressOf(state, host);
  const block = blockOfHost(state, host);
  if (!at) return null;
  const echo =
    echoPort === null || block === undefined ? null : { address: addressInBlock(block, 1), port: echoPort };
  return { host, ...at, echo };
}

export interface HostReachResult {
  host: string;
  /** round trip over the hosts' own network; null: not reached */
  underlayMicros: number | null;
  /** result over the containers' network; null: one of the two hosts is not on it */
  overlay: LargePacketResult | null;
}

export interface NetworkCheckup extends LocalCheckupReport {
  reach(targets: readonly CheckupPeer[]): Promise<HostReachResult[]>;
  close(): void;
}

export async function openNetworkCheckup(
  network: OverlayDriver | null,
  firewall: FirewallCheck,
  engineFaults: readonly string[] = [],
): Promise<NetworkCheckup> {
  const block = network?.status().plan?.block;
  const blocked = await Promise.all([firewall.look(), checkHostNetworkDns()]);
  const faults = [...(network ? faultsOf(network) : []), ...blocked.flat(), ...engineFaults];
  if (block !== undefined) faults.push(...(await checkTcpCleanupSupport()), ...(await checkVethLookup()));
  const address = block === undefined ? null : addressInBlock(block, 1);
  const echo = address === null ? null : await echoAt(address, faults);
  return {
    faults,
    hindrance: network?.status().hindrance ?? undefined,
    echo: echo && address !== null ? { address, port: echo.port } : null,
    reach: (targets) => Promise.all(targets.map((target) => reach(target, echo !== null))),
    close: () => echo?.close(),
  };
}

async function echoAt(address: string, faults: string[]): Promise<EchoServer | null> {
  try {
    return await openEchoServer(address);
  } catch (error) {
    faults.push(`cannot listen at ${address} for the check: ${errorText(error)}`);
    return null;
  }
}

function faultsOf(network: OverlayDriver): string[] {
  const { plan, trouble, blocked } = network.status();
  const faults = [...(trouble === '' ? [] : [trouble]), ...blocked];
  if (!plan && trouble === '')
    faults.push('this host has no subnet of the overlay network yet: try again in a few seconds');
  if (readFileSync('/proc/sys/net/ipv4/ip_forward', 'utf8').trim() !== '1')
    faults.push('the kernel of this host does not forward packets: run sysctl -w net.ipv4.ip_forward=1');
  return faults;
}

/** Tries both networks, and a failed one once more: one missed answer shows no cause. */
async function reach({ host, address, port, echo }: CheckupPeer, isFlat: boolean): Promise<HostReachResult> {
  const direct = async (): Promise<number | null> => {
    const started = performance.now();
    const outcome = await probeTcp(address, port, REACH_MS);
    return outcome === 'open' ? Math.round((performance.now() - started) * 1000) : null;
  };
  const inside = async () => (isFlat && echo ? probeLargePackets(echo.address, echo.port, REACH_MS) : null);
  const [underlayMicros, overlay] = await Promise.all([
    direct().then((micros) => micros ?? direct()),
    inside().then((first) => (first && 'fault' in first ? inside() : first)),
  ]);
  return { host, underlayMicros, overlay };
}
