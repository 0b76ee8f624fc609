/**
 * This host's part of the overlay network: brings the kernel and Docker to the core's plan. It checks them
 * every few seconds, since restarts of Docker and reloads of firewalls undo the changes.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { blockCidr, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { WIREGUARD_PORT } from '../../../protocol/base/words/encryption.ts';
import {
  type OverlayPeer,
  type OverlayPlan,
  WIREGUARD_OVERHEAD_BYTES,
} from '../../../protocol/network/overlay/plan.ts';
import type { HostOverlay } from '../../../protocol/network/overlay/state.ts';
import { ACCEPT_RULE_COMMENT, syncAcceptRules } from '../../base/system/accept-rules.ts';
import { errorText } from '../../base/system/error-text.ts';
import { VXLAN_DEVICE, VXLAN_OVERHEAD, VXLAN_PORT } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { explainLostChains } from '../engine/docker/chains-gone.ts';
import { connectDocker, DockerFailed, type DockerTarget } from '../engine/docker/connection.ts';
import { ensureBridgeNetwork, removeBridgeNetworks } from './bridge.ts';
import { trackServingContainers } from './in-service.ts';
import { hasGlobalIpv6 } from './ipv6.ts';
import { openKernelNetwork } from './kernel.ts';
import { blocksWithRouteClash, removeTunnel } from './links.ts';
import { openPortsDriver, removePublishedPorts } from './open-ports.ts';
import { type OverlayPathStatus, watchOverlayPaths } from './paths.ts';
import type { FirewallMonitor } from './rule-changes.ts';
import { removeNftTables } from './tables.ts';
import { createTcpFlowCleaner } from './tcp-flows.ts';
import type { KernelChanges } from './touched.ts';
import type { Underlay } from './underlay.ts';
import { openWireGuard } from './wireguard.ts';
import { removeWireGuardDevice } from './wireguard-device.ts';
import type { WireGuardOptions } from './wireguard-file.ts';

/** Whatever another program has changed is repaired within five seconds. */
const LOOK_EVERY_S = 4;
/**
 * Changes within this time are handled together, as containers come and go in groups. The first one is
 * handled at once.
 */
const GATHER_MS = 50;

const PATH_NEWS: Record<OverlayPathStatus, string> = {
  reached: 'can be reached again',
  silent: 'do not answer',
  narrow: 'get no large packets: see `shoal doctor --network`',
  blocked: `can be reached through published ports only: allow UDP ${VXLAN_PORT} between the hosts, and packets from ${VXLAN_DEVICE}`,
  routed: 'can be reached through published ports only: this host has another route to those addresses',
};

const ENCRYPTED_PATH_NEWS: Record<OverlayPathStatus, string> = {
  ...PATH_NEWS,
  blocked: `cannot be reached: allow UDP ${WIREGUARD_PORT} between the hosts, and see \`shoal doctor\``,
  routed: 'cannot be reached: this host has another route to those addresses',
};

function logPath(log: Log, { block, address, encryption }: OverlayPeer, news: OverlayPathStatus): void {
  const text = (encryption?.sends ? ENCRYPTED_PATH_NEWS : PATH_NEWS)[news];
  log(news === 'reached' ? 'info' : 'warn', `containers of ${address} at ${blockCidr(block)} ${text}`);
}

export interface OverlayDriver {
  /** replaces the last plan; never throws */
  program(plan: OverlayPlan): void;
  /** checks at once, after something that may have undone the plan */
  look(): void;
  /** lists the containers of a block to which the kernel leads new connections, or did a moment ago */
  inService(block: IpBlock): string[];
  /** configures a trial device of WireGuard; resolves with one line if that fails */
  tryWireGuard(): Promise<string | null>;
  /**
   * the present state; `lost`: blocks of hosts whose containers cannot be reached; `blocked`: one line for
   * each port of a service that does not work here, and for WireGuard if it does not; `hindrance`: why the
   * fast path is off
   */
  status(): {
    plan: OverlayPlan | null;
    trouble: string;
    lost: IpBlock[];
    blocked: string[];
    hindrance: string | null;
  };
  /** removes everything that was made, except what containers still use; rejects with one line */
  remove(): Promise<void>;
  /** stops, and leaves everything in place: containers run on without the agent */
  close(): Promise<void>;
}

export interface OverlayDriverOptions {
  docker: DockerTarget;
  underlay: Underlay;
  changes: FirewallMonitor;
  wireGuard: WireGuardOptions;
  log: Log;
  /** tells the core that containers can be attached, or in one line why they never can */
  report(up: HostOverlay | null, failure: string | null): void;
}

type Bridge = Omit<HostOverlay, 'lost'>;

/** A plan, and variants of it without the hosts to whose blocks this host has other routes. */
interface Parts {
  whole: OverlayPlan;
  withPorts: OverlayPlan;
  /** `withPorts` without its published ports */
  now: OverlayPlan;
  /** the hosts that were left out */
  routed: OverlayPeer[];
}

function partsOf(whole: OverlayPlan, { taken, listen }: Underlay): Parts {
  const elsewhere = blocksWithRouteClash(whole, taken);
  const isElsewhere = ({ block }: OverlayPeer): boolean => elsewhere.includes(block);
  const withPorts = {
    ...whole,
    listen,
    leased: whole.leased.filter((block) => !elsewhere.includes(block)),
    peers: whole.peers.filter((peer) => !isElsewhere(peer)),
  };
  const { entries: _entries, backends: _backends, living: _living, ...now } = withPorts;
  return { whole, withPorts, now, routed: whole.peers.filter(isElsewhere) };
}

export function openOverlayDriver(options: OverlayDriverOptions): OverlayDriver {
  const { docker, underlay, changes, log, report } = options;
  const connection = connectDocker(docker);
  let plan: Parts | null = null;
  let bridge: Bridge | null = null;
  let isBridgeSure = false;
  let told = '';
  let problem = '';
  let isDue = true;
  /** runs one job after the other; a plan that comes meanwhile is used by the next */
  let work = Promise.resolve();
  let isQueued = false;
  /** true once the network closes; the core may still send plans */
  let isOver = false;

  const paths = watchOverlayPaths((peer, news) => {
    logPath(log, peer, news);
    tell();
  });
  const wireGuard = openWireGuard(options.wireGuard, underlay, log, () => look());
  const kernel = openKernelNetwork(underlay, changes, wireGuard, log, () => next());
  const ports = openPortsDriver(connection, log, () => next());
  const followFlows = createTcpFlowCleaner(log);
  const inService = trackServingContainers();
  const tell = (): void => {
    if (!bridge) return;
    const blocked = ports.faults();
    const up: HostOverlay = {
      ...bridge,
      ...wireGuard.news(),
      mtu: underlay.mtu(),
      lost: paths.lost(),
      narrow: paths.narrow(),
      ...(blocked.length > 0 && { blocked }),
      ...(hasGlobalIpv6() && { hasIpv6: true }),
    };
    const news = JSON.stringify(up);
    if (news === told) return;
    told = news;
    report(up, null);
  };
  const succeed = (found: Bridge, { peers }: OverlayPlan, routed: OverlayPeer[]): void => {
    if (problem !== '') log('info', 'the overlay network works again');
    problem = '';
    const encryptedTo = peers.flatMap(({ block, encryption }) => (encryption?.sends ? block : []));
    bridge = { ...found, encryptedTo };
    paths.follow(peers, routed);
    tell();
  };
  const fail = (error: unknown): void => {
    const reason = errorText(error);
    if (reason === problem) return;
    problem = reason;
    log('warn', `the overlay network cannot be checked or repaired: ${reason}`);
    // Docker will come back, and containers wait for it anyway. A missing tool needs an operator.
    const isAway = error instanceof DockerFailed && error.status === 0;
    if (told === '' && !isAway) report(null, reason);
  };

  /** Asks Docker only when its networks may have changed, or when it did not answer last time. */
  const bridgeFor = async (
    { block, isEncrypted }: OverlayPlan,
    { links }: KernelChanges,
  ): Promise<Bridge> => {
    if (isBridgeSure && bridge?.block === block && bridge.former.length === 0 && !links) return bridge;
    isBridgeSure = false;
    const mtu = underlay.mtu() - (isEncrypted ? WIREGUARD_OVERHEAD_BYTES : VXLAN_OVERHEAD);
    const found = await ensureBridgeNetwork(connection, block, mtu).catch(async (error) => {
      throw await explainLostChains(connection, error);
    });
    isBridgeSure = true;
    return found;
  };

  const lookOver = async ({ now, withPorts, routed }: Parts): Promise<void> => {
    try {
      if (!isDue && kernel.isProgrammed(now)) {
        await kernel.programRules(now);
        await ports.program(withPorts, false);
        followFlows(withPorts);
        inService.follow(withPorts);
        tell();
        return await sleep(GATHER_MS);
      }
      isDue = false;
      const touched = kernel.touched();
      const ensured = bridgeFor(now, touched);
      // Go on while Docker is away: its containers may run on, and other hosts come and go.
      await (told === '' ? ensured : ensured.catch(() => undefined));
      const isRenewed = await kernel.lookOver(now, touched);
      await ports.program(withPorts, isRenewed || touched.rules || touched.links);
      followFlows(withPorts);
      inService.follow(withPorts);
      succeed(await ensured, now, routed);
    } catch (error) {
      fail(error);
    }
  };
  const next = (): void => {
    if (isQueued || !plan) return;
    isQueued = true;
    work = work.then(() => {
      isQueued = false;
      return plan ? lookOver(plan) : undefined;
    });
  };
  const look = (): void => {
    isDue = true;
    next();
  };
  const stopLooking = everySeconds(LOOK_EVERY_S, look);
  // A reload of the host's firewall deletes our rules.
  changes.onOthers(look);

  const stop = async (): Promise<void> => {
    stopLooking();
    isOver = true;
    plan = null;
    await work;
    paths.close();
    wireGuard.close();
    ports.close();
  };
  return {
    program: (wanted) => {
      if (isOver) return;
      plan = partsOf(wanted, underlay);
      next();
    },
    look: () => {
      // An engine that starts with another data root has lost its networks, although their bridges still
      // exist.
      isBridgeSure = false;
      look();
    },
    inService: inService.within,
    tryWireGuard: wireGuard.tryOut,
    status: () => ({
      plan: plan?.whole ?? null,
      trouble: problem,
      lost: paths.lost(),
      blocked: [...wireGuard.faults(), ...ports.faults()],
      hindrance: kernel.hindrance(),
    }),
    remove: async () => {
      await stop();
      await removePublishedPorts();
      await removeTunnel();
      await removeWireGuardDevice();
      if (await removeBridgeNetworks(connection)) {
        await removeNftTables();
        await syncAcceptRules(ACCEPT_RULE_COMMENT, []);
      } else log('info', 'the Docker network shoal is kept on this host, because containers still use it');
    },
    close: async () => {
      await stop();
      connection.close();
    },
  };
}
