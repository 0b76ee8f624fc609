/**
 * Learns the links of new containers in the background, once for a batch of starts, so that no start waits
 * for it (rule L12).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalNetworkMember } from '../../../protocol/network/overlay/member-sets.ts';
import { errorText } from '../../base/system/error-text.ts';
import { readVethAddresses, type VethAddresses } from './link-addresses.ts';
import { listContainerVeths } from './wiring.ts';

const GATHER_MS = 1_000;
/**
 * Most attempts to find a new container's veth. The regular check of the devices finds one that appears
 * later.
 */
const MAX_LOOKS = 30;

export interface VethWatch {
  /** reads the links now; never throws */
  read(): Promise<void>;
  /** returns the links that are known, and begins to look for those that are missing */
  follow(residents: readonly LocalNetworkMember[]): VethAddresses;
  /** true if a lookup has finished since the last call of `follow` */
  hasLooked(): boolean;
}

/** Returns one line if this host cannot read the links. */
export const checkVethLookup = (): Promise<string[]> =>
  readVethAddresses(new Map()).then(
    () => [],
    (error) => [
      `containers on this host get no multicast or broadcast (${errorText(error)}): the agent needs Linux 4.20 or later`,
    ],
  );

/**
 * Lists the containers that share a network with another container of this host. Only they can receive
 * multicast or broadcast.
 */
const withNeighbours = (residents: readonly LocalNetworkMember[]): LocalNetworkMember[] =>
  residents.filter((one) =>
    residents.some((other) => other !== one && other.circles.some((at) => one.circles.includes(at))),
  );

/** `again` is called after each lookup, to request another call of `follow`. */
export function watchVeths(again: () => void): VethWatch {
  let known: VethAddresses = new Map();
  let missing: string[] = [];
  let looks = 0;
  let hasLooked = false;
  let isLooking = false;

  const read = async (): Promise<void> => {
    // `shoal doctor` reports a lasting failure.
    known = await readVethAddresses(known).catch(() => known);
  };
  const look = async (): Promise<void> => {
    isLooking = true;
    looks += 1;
    await sleep(GATHER_MS, undefined, { ref: false });
    await read();
    isLooking = false;
    hasLooked = true;
    again();
  };
  const follow = (residents: readonly LocalNetworkMember[]): VethAddresses => {
    hasLooked = false;
    const found = new Set(listContainerVeths().map((link) => known.get(link)));
    const before = missing;
    missing = withNeighbours(residents).flatMap(({ address }) => (found.has(address) ? [] : address));
    if (missing.some((address) => !before.includes(address))) looks = 0;
    if (missing.length > 0 && looks < MAX_LOOKS && !isLooking) void look();
    return known;
  };
  return { read, follow, hasLooked: () => hasLooked };
}
