/** Checks the network from one host: its own faults, and which hosts it reaches. */

import { readFileSync } from 'node:fs';
import { addressIn } from '../../../protocol/base/addresses/range.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { dialAddressOf } from '../../../protocol/membership/verdict/way.ts';
import { blockOf } from '../../../protocol/model/leases.ts';
import { textOf } from '../../base/system/error-text.ts';
import { checkHostNames } from '../dns/link-local.ts';
import { probeTcp } from '../mesh/probe.ts';
import { askEcho, type Echo, type Echoed, openEcho } from './echo.ts';
import type { FirewallCheck } from './firewall-check.ts';
import { checkLinkWatch } from './link-watch.ts';
import type { Network } from './network.ts';
import { checkTcpFlows } from './tcp-flows.ts';

const REACH_MS = 2_000;

export interface Opened {
  /** one line for each fault, with what to do */
  faults: string[];
  /** why this host does not use the fast path; absent if it does, or if its version does not report this */
  hindrance?: string | undefined;
  /** where other hosts can send large packets during the check; null: this host is not on the overlay network */
  echo: { address: string; port: number } | null;
}

export interface Target {
  host: string;
  address: string;
  port: number;
  echo: Opened['echo'];
}

/** Returns the addresses that this host's rows give for another host, or null if they have none. */
export function targetOf(state: State, host: HostId, echoPort: number | null): Target | null {
  const at = dialAddressOf(state, host);
  const block = blockOf(state, host);
  if (!at) return null;
  const echo =
    echoPort === null || block === undefined ? null : { address: addressIn(block, 1), port: echoPort };
  return { host, ...at, echo };
}

export interface Reached {
  host: string;
  /** round trip over the hosts' own network; null: not reached */
  underlayMicros: number | null;
  /** result over the containers' network; null: one of the two hosts is not on it */
  overlay: Echoed | null;
}

export interface Checkup extends Opened {
  reach(targets: readonly Target[]): Promise<Reached[]>;
  close(): void;
}

export async function openCheckup(
  network: Network | null,
  firewall: FirewallCheck,
  engineFaults: readonly string[] = [],
): Promise<Checkup> {
  const block = network?.status().plan?.block;
  const blocked = await Promise.all([firewall.look(), checkHostNames()]);
  const faults = [...(network ? faultsOf(network) : []), ...blocked.flat(), ...engineFaults];
  if (block !== undefined) faults.push(...(await checkTcpFlows()), ...(await checkLinkWatch()));
  const address = block === undefined ? null : addressIn(block, 1);
  const echo = address === null ? null : await echoAt(address, faults);
  return {
    faults,
    hindrance: network?.status().hindrance ?? undefined,
    echo: echo && address !== null ? { address, port: echo.port } : null,
    reach: (targets) => Promise.all(targets.map((target) => reach(target, echo !== null))),
    close: () => echo?.close(),
  };
}

async function echoAt(address: string, faults: string[]): Promise<Echo | null> {
  try {
    return await openEcho(address);
  } catch (error) {
    faults.push(`cannot listen at ${address} for the check: ${textOf(error)}`);
    return null;
  }
}

function faultsOf(network: Network): string[] {
  const { plan, trouble, blocked } = network.status();
  const faults = [...(trouble === '' ? [] : [trouble]), ...blocked];
  if (!plan && trouble === '')
    faults.push('this host has no subnet of the overlay network yet: try again in a few seconds');
  if (readFileSync('/proc/sys/net/ipv4/ip_forward', 'utf8').trim() !== '1')
    faults.push('the kernel of this host does not forward packets: run sysctl -w net.ipv4.ip_forward=1');
  return faults;
}

/** Tries both networks, and a failed one once more: one missed answer shows no cause. */
async function reach({ host, address, port, echo }: Target, isFlat: boolean): Promise<Reached> {
  const direct = async (): Promise<number | null> => {
    const started = performance.now();
    const outcome = await probeTcp(address, port, REACH_MS);
    return outcome === 'open' ? Math.round((performance.now() - started) * 1000) : null;
  };
  const inside = async () => (isFlat && echo ? askEcho(echo.address, echo.port, REACH_MS) : null);
  const [underlayMicros, overlay] = await Promise.all([
    direct().then((micros) => micros ?? direct()),
    inside().then((first) => (first && 'fault' in first ? inside() : first)),
  ]);
  return { host, underlayMicros, overlay };
}
