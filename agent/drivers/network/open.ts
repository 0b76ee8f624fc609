/**
 * Opens the overlay network by the settings, and returns what the core must know of it. A host that cannot
 * have one logs the reason.
 */
import { isIPv4 } from 'node:net';
import { findFreeRange } from '../../../protocol/base/addresses/range.ts';
import type { HostOverlay, OverlayConfig } from '../../../protocol/network/overlay/state.ts';
import type { Settings } from '../../base/settings.ts';
import { interfaceAddress } from '../../base/system/address.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { acquireProcessLock } from '../../base/system/process-lock.ts';
import { expectNetworkTools } from '../../base/system/tools.ts';
import type { DockerTarget } from '../engine/docker/connection.ts';
import { localDockerTarget } from '../engine/engine.ts';
import { type OverlayDriver, openOverlayDriver } from './network.ts';
import { type FirewallMonitor, monitorFirewall } from './rule-changes.ts';
import { readMtu, readRoutedSubnets, type Underlay } from './underlay.ts';
import { deriveWireGuardKeys } from './wireguard-config.ts';

/**
 * Name of the lock that lets only one agent of a machine use the overlay network, since two would use the
 * same rules and devices.
 */
const CLAIM = 'shoal-flat-network';

export interface OverlayNetwork {
  network: OverlayDriver;
  /** null: this host has no overlay network, and `network` says why */
  config: OverlayConfig | null;
}

export interface OverlayNetworkOptions {
  settings: Settings;
  /** private half of this host's sealing key */
  sealingSeed: Uint8Array;
  changes: FirewallMonitor;
  log: Log;
  /** true if this host has had an overlay network; its leftovers are removed if the settings now want none */
  hadOne: boolean;
  report: (up: HostOverlay | null, failure: string | null) => void;
  /** name of the lock; tests use their own, since an agent that runs on the machine holds the usual one */
  name?: string;
}

/** Stands for an overlay network that this host cannot have. `shoal doctor --network` shows the reason. */
const absent = (why: string): OverlayNetwork => ({
  network: {
    program: () => undefined,
    look: () => undefined,
    inService: () => [],
    tryWireGuard: async () => `no overlay network: ${why}`,
    status: () => ({
      plan: null,
      trouble: `no overlay network: ${why}`,
      lost: [],
      blocked: [],
      hindrance: null,
    }),
    remove: async () => undefined,
    close: async () => undefined,
  },
  config: null,
});

/**
 * This host can never have an overlay network. An operator who did not ask for one gets no further message.
 */
class NeverHere extends Error {}

/**
 * Opens the overlay network. Null: the settings want none, or the host can never have one and nobody asked
 * for it.
 */
export async function openOverlayNetwork(options: OverlayNetworkOptions): Promise<OverlayNetwork | null> {
  const { settings, log, hadOne } = options;
  const { network: kind } = settings;
  if (kind === 'none') {
    if (hadOne) await removeOverlayLeftovers(settings, log);
    return null;
  }
  const isAsked = kind !== 'auto';
  try {
    return await open(options, isAsked ? kind : 'vxlan');
  } catch (error) {
    const why = errorText(error);
    const without =
      'this host has no overlay network, so its containers can be reached through published ports only';
    log(isAsked ? 'warn' : 'info', `${without}: ${why}`);
    return !isAsked && error instanceof NeverHere ? null : absent(why);
  }
}

async function open(options: OverlayNetworkOptions, path: 'vxlan' | 'host-gw'): Promise<OverlayNetwork> {
  const { settings, name = CLAIM } = options;
  const docker = localDockerTarget(settings.engine);
  const { advertise } = settings;
  if (!docker)
    throw new NeverHere(
      `it needs a Docker engine on this machine, but --engine ${settings.engine} is not one`,
    );
  if (!isIPv4(advertise) || advertise.startsWith('127.'))
    throw new NeverHere(
      `it needs an IPv4 address at which other hosts reach this one, but ${advertise} is not one`,
    );
  await expectNetworkTools();
  const taken = await readRoutedSubnets();
  const range = settings.networkRange ?? findFreeRange(taken);
  if (!range)
    throw new Error(
      'every private IP range is already in use in the routes of this host: choose a range with --network-range',
    );
  const { holder, release } = await acquireProcessLock(name);
  if (holder !== null) throw new Error(`another agent${holder} on this machine is using the overlay network`);
  const network = driverOf(options, docker, taken);
  const close = async (): Promise<void> => {
    await network.close();
    release();
  };
  return { network: { ...network, close }, config: { path, range, taken, mtu: mtuOf(settings) } };
}

const mtuOf = (settings: Settings): number => settings.mtu ?? readMtu(settings.advertise);

const driverOf = (
  { settings, sealingSeed, changes, log, report }: Omit<OverlayNetworkOptions, 'hadOne' | 'name'>,
  docker: DockerTarget,
  taken: Underlay['taken'],
): OverlayDriver =>
  openOverlayDriver({
    docker,
    underlay: {
      address: () => interfaceAddress(settings),
      listen: settings.listen,
      mtu: () => mtuOf(settings),
      taken,
    },
    changes,
    wireGuard: { keys: deriveWireGuardKeys(sealingSeed), runDir: settings.runDir },
    log,
    report,
  });

/** Removes the remains of an overlay network that this host had. Without root there cannot be any. */
export async function removeOverlayLeftovers(settings: Settings, log: Log): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const docker = localDockerTarget(settings.engine);
  const { holder, release } = await acquireProcessLock(CLAIM);
  // Another agent of this machine has an overlay network now.
  if (!docker || holder !== null) return release();
  const changes = monitorFirewall();
  try {
    await expectNetworkTools();
    // This driver gets no plan, so its key is never used.
    const sealingSeed = new Uint8Array(32);
    const network = driverOf({ settings, sealingSeed, changes, log, report: () => undefined }, docker, []);
    await network.remove();
    await network.close();
  } catch (error) {
    log('warn', `the overlay network could not be removed from this host: ${errorText(error)}`);
  } finally {
    changes.close();
    release();
  }
}
