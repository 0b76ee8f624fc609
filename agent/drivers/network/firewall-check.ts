/**
 * Finds what this host's firewall blocks, by sending DNS queries as a container would: at the start, after
 * changes of the firewall, and periodically. Each fault is one line with the command that fixes it.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { addressInBlock, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { WIREGUARD_PORT } from '../../../protocol/base/words/encryption.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import type { Settings } from '../../base/settings.ts';
import { hasLegacyIptables } from '../../base/system/accept-rules.ts';
import {
  BRIDGES,
  MTU_CHECK_PORTS,
  VXLAN_DEVICE,
  VXLAN_PORT,
  WIREGUARD_DEVICE,
} from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { ToolTimedOut } from '../../base/system/tools.ts';
import { isDnsUpstreamAlive } from '../dns/ask.ts';
import { describeLostChains, lostChainsError } from '../engine/docker/chains-gone.ts';
import { connectDocker, type DockerTarget } from '../engine/docker/connection.ts';
import { localDockerTarget } from '../engine/engine.ts';
import { firewallFixCommand, type RequiredTraffic } from './blocked-by.ts';
import { type BridgeAddress, findBridgeAddress } from './bridge-address.ts';
import { dockerUsesIptables, findLostDockerChains, isForwardingDropped } from './docker-chains.ts';
import { usesWireGuard } from './encrypted-rules.ts';
import { probeDnsFromBridge } from './from-container.ts';
import type { OverlayDriver } from './network.ts';
import type { FirewallMonitor } from './rule-changes.ts';

/**
 * Pauses between checks. The kernel reports no changes of iptables-legacy, so the check is also repeated by
 * time.
 */
const LOOK_EVERY_MS = 60 * 60_000;
const LOOK_AT_LEGACY_MS = 5 * 60_000;
const LOOK_AGAIN_MS = 30_000;
/** Shortest pause between checks after changes, since each check starts a Node process. */
const PAUSE_MS = 10_000;
/** Longest wait for a check: hosts have five seconds for their whole part in a check of the network. */
const TIMEOUT_MS = 4_000;
const ANSWER_MS = 1_000;
const MAX_ANSWER_MS = 20_000;
/** Other hosts to ask. More than one, since one may be about to stop. */
const NEIGHBOURS = 2;

export interface FirewallCheck {
  /** faults found last, one line each */
  known(): string[];
  /** checks again, and returns the known faults after a few seconds at most */
  look(): Promise<string[]>;
  /** one line if Docker's chains are gone, however long it takes to find that out */
  chainsFault(): Promise<string | null>;
  close(): Promise<void>;
}

interface Options {
  /** address that containers ask for names; undefined: none */
  resolver: string | undefined;
  network: OverlayDriver | null;
  /** port of the agent, where other hosts check whether this one is reached */
  port: number;
  changes: FirewallMonitor;
  log: Log;
}

/** Opens the check. It does nothing without a local Docker engine or without root. */
export function openFirewallCheck(options: Omit<Options, 'port'> & { settings: Settings }): FirewallCheck {
  const { settings } = options;
  const docker = localDockerTarget(settings.engine);
  if (docker && process.getuid?.() === 0)
    return watchFirewall(docker, { ...options, port: settings.listen.port });
  return {
    known: () => [],
    look: async () => [],
    chainsFault: async () => null,
    close: async () => undefined,
  };
}

function watchFirewall(docker: DockerTarget, options: Options): FirewallCheck {
  const { changes, log } = options;
  const connection = connectDocker(docker);
  const over = new AbortController();
  let faults: string[] = [];
  let parts: string[][] = [];
  let isUnsure = false;
  let hadChains = false;
  let looking: Promise<void> | null = null;
  let isDue = false;
  let lookedAt = Number.NEGATIVE_INFINITY;

  /**
   * True if Docker's chains are gone. False while a starting Docker still creates them, or if Docker does not
   * use iptables.
   */
  const areChainsGone = async (): Promise<boolean> => {
    if ((await findLostDockerChains()) === null) {
      hadChains = true;
      return false;
    }
    return ((await dockerUsesIptables(connection)) || hadChains) && (await findLostDockerChains()) !== null;
  };
  const chainsFaults = async (): Promise<string[]> =>
    (await areChainsGone()) ? [await describeLostChains(connection, await isForwardingDropped())] : [];
  const lookOnce = async (): Promise<void> => {
    lookedAt = performance.now();
    isUnsure = false;
    // A check that has timed out keeps its last result.
    const orFormer = (at: number) => (error: unknown) => {
      isUnsure ||= error instanceof ToolTimedOut;
      return (error instanceof ToolTimedOut && parts[at]) || [];
    };
    parts = await Promise.all(
      [chainsFaults(), blockedFaults(options)].map((part, at) => part.catch(orFormer(at))),
    );
    const found = parts.flat();
    if (over.signal.aborted) return;
    for (const fault of found) if (!faults.includes(fault)) log('warn', fault);
    for (const fault of faults) if (!found.includes(fault)) log('info', `fixed: ${fault.split(';')[0]}`);
    faults = found;
  };
  /** Runs one check at a time. A change during a check leads to another one. */
  const look = (): Promise<void> => {
    isDue = true;
    looking ??= (async () => {
      for (; isDue && !over.signal.aborted;) {
        isDue = false;
        await lookOnce();
      }
      looking = null;
    })();
    return looking;
  };
  const watch = async (): Promise<never> => {
    for (;;) {
      await look();
      const usual = hasLegacyIptables() ? LOOK_AT_LEGACY_MS : LOOK_EVERY_MS;
      await sleep(faults.length > 0 || isUnsure ? LOOK_AGAIN_MS : usual, undefined, { signal: over.signal });
    }
  };
  let soon: NodeJS.Timeout | undefined;
  changes.onOthers(() => {
    soon ??= setTimeout(
      () => {
        soon = undefined;
        void look();
      },
      Math.max(0, lookedAt + PAUSE_MS - performance.now()),
    );
  });
  void watch().catch(() => undefined);
  return {
    known: () => faults,
    chainsFault: async () =>
      (await areChainsGone().catch(() => false)) ? lostChainsError(connection) : null,
    look: async () => {
      await Promise.race([look(), sleep(TIMEOUT_MS, undefined, { ref: false })]);
      return faults;
    },
    // Do not wait for a check that runs: the agent may be stopping, and the check ends by itself.
    close: async () => {
      over.abort();
      clearTimeout(soon);
      connection.close();
    },
  };
}

/**
 * Asks as containers do: at this host, and at other hosts, whose agents answer when this one is away
 * (rule N3). An address counts only if it answers this host itself; otherwise this host's firewall is not the
 * cause.
 */
async function blockedFaults({ resolver, network, port }: Options): Promise<string[]> {
  const bridge = await findBridgeAddress();
  if (resolver === undefined || !bridge) return [];
  const { plan, lost } = network?.status() ?? { plan: null, lost: [] as IpBlock[] };
  // Containers of other hosts ask at this host's own address on the overlay network.
  const own = plan ? [resolver, addressInBlock(plan.block, 1)] : [resolver];
  const peers = (plan?.peers ?? []).filter(({ block }) => !lost.includes(block)).slice(0, NEIGHBOURS);
  const others = peers.map(({ block }) => addressInBlock(block, 1));
  const tried = await tryResolvers(bridge, [...own, ...others]);
  if (tried === null) return [];
  const { answered, heard } = tried;
  const isBlocked = (address: string): boolean => heard.includes(address) && !answered.includes(address);
  const isReached = others.some((address) => answered.includes(address));
  const isOut = !isReached && others.some(isBlocked);
  const isCutOff = lost.length > 0 || (others.length > 0 && !isReached && !isOut);
  const found: string[] = [];
  if (own.some(isBlocked)) found.push(`${WHAT.questions}; ${await opened(inputOf(resolver, plan, port))}`);
  else if (isCutOff) {
    const line = await firewallFixCommand(inputOf(resolver, plan, port));
    // If no command was found that would open this host's firewall, the fault may be at the other end.
    if (line !== '') found.push(`${WHAT.tunnel(plan)}; to allow it: ${line}`);
  }
  if (isOut) found.push(`${WHAT.ways}; ${await opened(forwardOf(bridge))}`);
  return found;
}

/**
 * Returns the resolvers that have answered a container (`answered`), and those that have answered this host
 * itself (`heard`). An unanswered query is repeated, with a longer timeout on a slow host. Returns null if no
 * query could be sent.
 */
async function tryResolvers(bridge: BridgeAddress, resolvers: string[]) {
  const since = performance.now();
  const [first, heard] = await Promise.all([
    probeDnsFromBridge(bridge, resolvers, ANSWER_MS),
    answering(resolvers),
  ]);
  const missed = heard.filter((address) => !first?.includes(address));
  if (first === null || missed.length === 0) return first && { answered: first, heard };
  const slownessMs = performance.now() - since - ANSWER_MS;
  const second = await probeDnsFromBridge(
    bridge,
    missed,
    Math.min(MAX_ANSWER_MS, ANSWER_MS + 4 * slownessMs),
  );
  // The agent there may have stopped meanwhile.
  return second && { answered: [...first, ...second], heard: await answering(heard) };
}

/** Returns the resolvers that answer this host itself. */
async function answering(resolvers: string[]): Promise<string[]> {
  const heard = await Promise.all(resolvers.map((address) => isDnsUpstreamAlive({ address, port: 53 })));
  return resolvers.filter((_, at) => heard[at]);
}

/** With encryption, the tunnel's own packets still pass the firewall, after WireGuard has decrypted them. */
const tunnelPorts = (plan: OverlayPlan | null): number[] =>
  plan && usesWireGuard(plan) ? [VXLAN_PORT, WIREGUARD_PORT] : [VXLAN_PORT];

const WHAT = {
  questions: 'the firewall of this host blocks DNS queries from containers, so they cannot resolve names',
  tunnel: (plan: OverlayPlan | null) =>
    `containers on other hosts cannot be reached, perhaps because of this host's firewall: it must allow UDP ${tunnelPorts(plan).join(' and ')} and the packets inside that tunnel`,
  ways: 'the firewall of this host blocks packets from its containers to those of other hosts',
};

const opened = async (passage: RequiredTraffic): Promise<string> =>
  `to allow it: ${(await firewallFixCommand(passage)) || `accept ${passage.nft.join(', and ')}`}`;

/**
 * Lists the packets to this host that agent and tunnel need, as `base/system/accept-rules.ts` does for
 * iptables.
 */
function inputOf(resolver: string, plan: OverlayPlan | null, port: number): RequiredTraffic {
  const names = `ip daddr ${resolver} meta l4proto { tcp, udp } th dport 53`;
  if (!plan) return { hook: 'input', nft: [names], firewalld: ['--zone=docker --add-interface=docker0'] };
  const ports = `{ 53, ${port}, ${MTU_CHECK_PORTS.first}-${MTU_CHECK_PORTS.last} }`;
  const inside = `ip saddr ${plan.range} ip daddr ${plan.range} meta l4proto { tcp, udp } th dport ${ports}`;
  const devices = [VXLAN_DEVICE, BRIDGES[0], ...(usesWireGuard(plan) ? [WIREGUARD_DEVICE] : [])];
  const firewalld = devices.map((device) => `--zone=docker --add-interface=${device}`);
  return {
    hook: 'input',
    nft: [names, inside, ...tunnelPorts(plan).map((udp) => `udp dport ${udp}`)],
    firewalld: [...firewalld, ...tunnelPorts(plan).map((udp) => `--add-port=${udp}/udp`)],
  };
}

const forwardOf = ({ device }: BridgeAddress): RequiredTraffic => ({
  hook: 'forward',
  nft: [`iifname ${device}`, `oifname ${device}`],
  firewalld: [`--zone=docker --add-interface=${device}`],
});
