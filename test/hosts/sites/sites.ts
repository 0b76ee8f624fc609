// What can happen to a bed with two sites: rented hosts with public addresses, and a home behind a router
// that forwards nothing.
import type { Hosts } from '../bed.ts';
import { type BedState, load, save } from '../state.ts';
import { shIn } from './boxes.ts';
import { type Capture, captureLine } from './capture.ts';
import { isAtHome, type Line, MAX_ADDRESSES, type SitesState, visibleAs } from './layout.ts';
import { applyLineFaults, dialIn, homeAddressOf } from './wiring.ts';

export const HOME_LINE: Line = { delayMs: 40, megabits: 10 };

export interface Sites {
  /** Returns the router's public address. */
  homeAddress(): string;
  /** Returns the address that the other site sees of a host. */
  publicAddress(index: number): string;
  /** Lets the line lose every packet. This machine still reaches both sites, and they reach it. */
  cutLine(): Promise<void>;
  /** Lets the line lose the packets that fit a match of nft, such as `udp dport 7949`. */
  block(match: string): Promise<void>;
  /** Ends the cut and all blocks. */
  healLine(): Promise<void>;
  /** Gives the router a new public address, and returns it. The router forgets all connections. */
  changeAddress(): Promise<string>;
  /** Takes the power from the router and all home hosts at once. */
  powerOff(): Promise<void>;
  powerOn(): Promise<void>;
  /** Lists what has reached the decoy, as sender, protocol, port and count: `203.0.113.1 tcp 7946: 2`. */
  decoyPackets(): Promise<string[]>;
  /** Records the line while an action runs. */
  capture(action: () => Promise<unknown>): Promise<Capture>;
}

export function sitesOf(bed: Hosts): Sites {
  const { name } = bed;
  const homeAddress = () => homeAddressOf(load(name));
  const cutLine = () => applyLineFaults(change(name, { isCut: true }));
  const atHome = (hasPower: boolean): number[] => {
    const statuses = bed.status().filter(({ on }) => on === hasPower);
    return statuses.map(({ host }) => host.index).filter((index) => isAtHome(load(name), index));
  };
  return {
    homeAddress,
    publicAddress: (index) =>
      isAtHome(load(name), index) ? homeAddress() : visibleAs(load(name), bed.host(index).address),
    cutLine,
    block: (match) => applyLineFaults(change(name, { blocked: [...stored(name).blocked, match] })),
    healLine: () => applyLineFaults(change(name, { isCut: false, blocked: [] })),
    changeAddress: async () => {
      await dialIn(change(name, { lease: (stored(name).lease % MAX_ADDRESSES) + 1 }));
      return homeAddress();
    },
    powerOff: async () => {
      await cutLine();
      await Promise.all(atHome(true).map((index) => bed.kill(index)));
    },
    powerOn: async () => {
      const wasOff = stored(name).isCut;
      const state = change(name, { isCut: false });
      if (wasOff) await dialIn(state);
      await applyLineFaults(state);
      await Promise.all(atHome(false).map((index) => bed.raise(index)));
    },
    decoyPackets: async () => {
      const listed = await shIn(name, 'decoy', 'nft list set ip decoy seen');
      const found = [...listed.matchAll(/([\d.]+) \. (\S+) \. (\d+) counter packets (\d+)/g)];
      return found.map(([, from, protocol, port, count]) => `${from} ${protocol} ${port}: ${count}`);
    },
    capture: (action) => captureLine(name, action),
  };
}

/** Returns the address from which the packets of one host arrive at another, also in a bed without sites. */
export function senderAt(bed: Hosts, from: number, to: number): string {
  const state = load(bed.name);
  const isNear = isAtHome(state, from) === isAtHome(state, to);
  return isNear ? bed.host(from).address : sitesOf(bed).publicAddress(from);
}

function stored(name: string): SitesState {
  const { sites } = load(name);
  if (!sites) throw new Error(`bed ${name} has no sites: raise one with 'npm run hosts -- up 3 --home 2,3'`);
  return sites;
}

function change(name: string, fields: Partial<SitesState>): BedState {
  save({ ...load(name), sites: { ...stored(name), ...fields } });
  return load(name);
}
