/**
 * The address in this host's record. Without `--advertise` it is the one from which this host reaches the
 * other hosts. An address on another device than the default route's is stored in the data folder, since a
 * VPN may come up after the agent (rule V22).
 */

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { State } from '../../../protocol/base/state.ts';
import { hasSites, isSameSite } from '../../../protocol/membership/verdict/sites.ts';
import { hostAddressOf, hostState, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import type { Settings } from '../../base/settings.ts';
import {
  addressToAdvertise,
  defaultRouteDevice,
  hostAddresses,
  interfaceAddress,
  isWildcardAddress,
} from '../../base/system/address.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { Loop } from '../../loop/loop.ts';
import { isPublicAddress, sourceAddressFor } from './route.ts';

/** Number of members whose routes are looked up. */
const ASKED = 16;
const DEVICES_EVERY_S = 5;

const keptShape = z.object({
  address: z.ipv4().optional(),
  /** the device that has `address`; if the device gets a new address, that one is used. Absent behind NAT. */
  device: z.string().optional(),
  /** the address of a NAT router that forwards to this host */
  publicAddress: z.ipv4().optional(),
});
type Kept = z.infer<typeof keptShape>;

const pathOf = (dataDir: string): string => join(dataDir, 'address.json');

/** A damaged file counts as none: the routes to the other hosts give the address again. */
function readKept(dataDir: string): Kept {
  try {
    return existsSync(pathOf(dataDir))
      ? keptShape.parse(JSON.parse(readFileSync(pathOf(dataDir), 'utf8')))
      : {};
  } catch {
    return {};
  }
}

function writeKept(dataDir: string, kept: Kept): void {
  const text = JSON.stringify(kept);
  if (text === '{}') rmSync(pathOf(dataDir), { force: true });
  else writePrivateFile(pathOf(dataDir), `${text}\n`);
}

/** Forgets the addresses of an earlier membership. */
export const resetAdvertisedAddress = (dataDir: string, publicAddress?: string): void =>
  writeKept(dataDir, { publicAddress });

export const hasStoredHostAddress = (dataDir: string): boolean => readKept(dataDir).address !== undefined;

/** The router of a virtual machine may have a private address, which is of no use to other sites. */
export function storedPublicAddress(dataDir: string): string | undefined {
  const { publicAddress = '' } = readKept(dataDir);
  return isPublicAddress(publicAddress) ? publicAddress : undefined;
}

export interface AdvertisedAddress {
  now(): string;
  /**
   * the address that selects the network for multicast; that of a VPN stays selected while the VPN is down
   */
  forMulticast(): string;
  /** all addresses at which a joining host may reach this one, the advertised one first */
  all(): string[];
  /** takes the address from which `peer` is reached, unless the settings fix the address */
  turnTo(peer: string): Promise<void>;
  /** gives up the address of a router that turned out to forward nothing */
  forgetPublic(): void;
  /** follows the routes to the members, until the returned function is called */
  follow(loop: Pick<Loop, 'read'>): () => void;
}

interface Own {
  readonly settings: Settings;
  readonly log: Log;
  readonly post: Loop['post'];
  /** true: the settings name the address */
  readonly isFixed: boolean;
  address: string;
  kept: Kept;
}

export function openAdvertisedAddress(settings: Settings, log: Log, post: Loop['post']): AdvertisedAddress {
  const { advertise, listen, isAddressGiven, dataDir } = settings;
  const isFixed = isAddressGiven || !isWildcardAddress(listen.address);
  const kept = readKept(dataDir);
  const own: Own = {
    settings,
    log,
    post,
    isFixed,
    kept,
    address: isFixed ? advertise : (kept.address ?? advertise),
  };
  if (kept.address !== own.address) own.kept = { publicAddress: kept.publicAddress };
  followDevice(own);
  if (own.kept.device !== undefined && deviceOf(own.address) === undefined)
    log(
      'warn',
      `no network interface has this host's address ${own.address}: the mesh is waiting for ${own.kept.device} to come up`,
    );
  const present = (): string => interfaceAddress({ advertise: own.address, listen });
  return {
    now: () => own.address,
    forMulticast: () => (own.kept.device === undefined ? present() : own.address),
    all: () => {
      const first = isAddressGiven || own.kept.address !== undefined ? own.address : present();
      const local = isWildcardAddress(listen.address)
        ? hostAddresses().map(({ address }) => address)
        : [listen.address];
      return [...new Set([first, ...local, own.kept.publicAddress ?? first])];
    },
    turnTo: async (peer) => {
      const address = isFixed ? undefined : await addressFor(own, peer);
      if (address !== undefined) take(own, address);
    },
    forgetPublic: () => forgetPublic(own),
    follow: (loop) => follow(own, loop),
  };
}

const deviceOf = (own: string): string | undefined =>
  hostAddresses().find(({ address }) => address === own)?.device;

/**
 * Returns the address under which `peer` sees this host; undefined if no route of the hosts' networks leads
 * there.
 */
async function addressFor({ kept: { publicAddress } }: Own, peer: string): Promise<string | undefined> {
  const source = await sourceAddressFor(peer);
  if (source === undefined || deviceOf(source) === undefined) return undefined;
  return isPublicAddress(peer) && !isPublicAddress(source) ? (publicAddress ?? source) : source;
}

function take(own: Own, address: string): void {
  const device = deviceOf(address);
  const { publicAddress } = own.kept;
  const isKept = device === undefined ? address === publicAddress : device !== defaultRouteDevice();
  keep(own, isKept ? { address, device, publicAddress } : { publicAddress });
  move(own, address);
}

function forgetPublic(own: Own): void {
  const { publicAddress, ...rest } = own.kept;
  if (publicAddress === undefined) return;
  const isInUse = !own.isFixed && own.address === publicAddress;
  keep(own, isInUse ? {} : rest);
  if (isInUse) move(own, addressToAdvertise(own.settings.listen.address));
  own.post({ kind: 'reach', facts: { publicAddress: undefined } });
}

function keep(own: Own, kept: Kept): void {
  own.kept = kept;
  const { dataDir } = own.settings;
  try {
    if (JSON.stringify(kept) !== JSON.stringify(readKept(dataDir))) writeKept(dataDir, kept);
  } catch (error) {
    own.log('warn', `this host may have another address after a restart: ${errorText(error)}`);
  }
}

function move(own: Own, address: string): void {
  if (address === own.address) return;
  own.log('info', `other hosts now reach this host at ${address}`, { before: own.address });
  own.address = address;
  own.post({ kind: 'address', address });
}

/**
 * Takes the new address of the kept device, as after a new DHCP lease. A device without an address is waited
 * for.
 */
function followDevice(own: Own): void {
  if (own.isFixed || own.kept.device === undefined || deviceOf(own.address) !== undefined) return;
  const next = hostAddresses().find(({ device }) => device === own.kept.device);
  if (next) take(own, next.address);
}

/**
 * Lists the addresses of some members, those of this site if it has any. A connection proves an address, so
 * it wins over the record.
 */
function peersOf(state: State): string[] {
  const all = knownHosts(state).filter((host) => host !== state.self && hostState(state, host) !== 'left');
  const local = hasSites(state) ? all.filter((host) => isSameSite(state, state.self, host)) : all;
  return (local.length > 0 ? local : all)
    .slice(0, ASKED)
    .map((host) => state.gossip.peers.get(host)?.address || (hostAddressOf(state, host)?.address ?? ''));
}

async function review(own: Own, peers: string[]): Promise<void> {
  if (own.isFixed) return deviceOf(own.address) === undefined ? undefined : take(own, own.address);
  if (peers.length === 0) {
    // The next host to join chooses the network again.
    keep(own, { publicAddress: own.kept.publicAddress });
    return move(own, addressToAdvertise(own.settings.listen.address));
  }
  if (own.kept.address !== undefined) return followDevice(own);
  const [first, ...others] = await Promise.all(peers.map((peer) => addressFor(own, peer)));
  if (first !== undefined && others.every((address) => address === first)) take(own, first);
}

function follow(own: Own, loop: Pick<Loop, 'read'>): () => void {
  let devices = hostAddresses();
  let seen = '';
  let reviews = Promise.resolve();
  let isOver = false;
  const look = (): void => {
    const peers = loop.read(peersOf);
    const present = JSON.stringify([peers, devices]);
    if (present === seen) return;
    seen = present;
    reviews = reviews.then(() => (isOver ? undefined : review(own, peers)));
  };
  look();
  const stops = [
    everySeconds(DEVICES_EVERY_S, () => {
      devices = hostAddresses();
    }),
    everySeconds(1, look),
  ];
  return () => {
    isOver = true;
    for (const stop of stops) stop();
  };
}
