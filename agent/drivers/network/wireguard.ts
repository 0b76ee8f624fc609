/**
 * Keeps the WireGuard device, its peers and the routes to their ends, through which the tunnel's packets
 * travel in an encrypted network.
 */

import { z } from 'zod';
import { addressInBlock, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { WIREGUARD_PORT } from '../../../protocol/base/words/encryption.ts';
import { type OverlayPlan, WIREGUARD_OVERHEAD_BYTES } from '../../../protocol/network/overlay/plan.ts';
import type { HostOverlay } from '../../../protocol/network/overlay/state.ts';
import { errorText } from '../../base/system/error-text.ts';
import { IP_ROUTE_PROTO, WIREGUARD_DEVICE } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { execTool } from '../../base/system/tools.ts';
import { usesWireGuard } from './encrypted-rules.ts';
import { runIpBatch } from './links.ts';
import type { Underlay } from './underlay.ts';
import {
  parseWireGuardDump,
  type WireGuardKeys,
  type WireGuardPeer,
  wireGuardConfig,
  wireGuardPeers,
  wireGuardPeersToReset,
} from './wireguard-config.ts';
import {
  createWireGuardDevice,
  hasWireGuardDevice,
  removeWireGuardDevice,
  type WireGuardSupport,
  watchWireGuardGo,
  wireGuardDetector,
} from './wireguard-device.ts';
import { applyWireGuardConfig, type WireGuardOptions } from './wireguard-file.ts';

/**
 * After a change, handshakes are looked for this often and this many times. Later ones are found by the usual
 * checks.
 */
const HANDSHAKE = { everyMs: 250, looks: 24 };
/** Pause before `wireguard-go` is started again, in which the kernel deletes its device. */
const RESTART_MS = 200;

export interface WireGuard {
  /**
   * Brings the device to the plan. Never throws: the tunnel must lead to WireGuard even when that is down
   * (rule X3).
   */
  program(plan: OverlayPlan, isTouched: boolean): Promise<void>;
  /**
   * Configures a trial device, unless that has worked before. Resolves with what this host lacks, or null.
   */
  tryOut(): Promise<string | null>;
  news(): Pick<HostOverlay, 'wireGuard' | 'wireGuardFault' | 'greeted' | 'awaits'>;
  /** one line if this host cannot encrypt although it should */
  faults(): string[];
  close(): void;
}

/** The peers that the device was last given, and the blocks of those that have made a handshake. */
interface Peers {
  peers: WireGuardPeer[];
  greeted: IpBlock[];
}
const NO_PEERS: Peers = { peers: [], greeted: [] };

/** `look`: asks for another call of `program`. */
export function openWireGuard(
  options: WireGuardOptions,
  underlay: Underlay,
  log: Log,
  look: () => void,
): WireGuard {
  const findDriver = wireGuardDetector(options);
  let found: WireGuardSupport | undefined;
  /** what the device was last brought to; '': unknown */
  let programmed = '';
  let held = NO_PEERS;
  let problem = '';
  let looksLeft = 0;
  let timer: NodeJS.Timeout | undefined;
  let unwatch = (): void => undefined;
  const lookIn = (ms: number): void => {
    clearTimeout(timer);
    timer = setTimeout(look, ms).unref();
  };

  const bring = async (able: WireGuardSupport, plan: OverlayPlan, isTouched: boolean): Promise<void> => {
    if ('lack' in able) throw new Error(`this host has ${lackHere(able)}`);
    const { driver } = able;
    const peers = wireGuardPeers(plan);
    const wanted = JSON.stringify([plan.block, underlay.mtu(), peers]);
    const isNew = wanted !== programmed || !hasWireGuardDevice();
    programmed = '';
    if (!hasWireGuardDevice()) await createWireGuardDevice(driver);
    if (isNew || isTouched) await route(plan.block, underlay.mtu() - WIREGUARD_OVERHEAD_BYTES, peers);
    held = { peers, greeted: await configure(options, held.peers, peers, isNew) };
    programmed = wanted;
    if (isNew) {
      unwatch();
      if (driver === 'wireguard-go') unwatch = watchWireGuardGo(() => lookIn(RESTART_MS));
      looksLeft = HANDSHAKE.looks;
    }
    if (held.greeted.length < peers.length && looksLeft-- > 0) lookIn(HANDSHAKE.everyMs);
  };
  const takeDown = async (): Promise<void> => {
    unwatch();
    [programmed, held] = ['', NO_PEERS];
    await removeWireGuardDevice();
  };
  return {
    program: async (plan, isTouched) => {
      try {
        found = await findDriver();
        await (usesWireGuard(plan) ? bring(found, plan, isTouched) : takeDown());
        if (problem !== '' && usesWireGuard(plan)) log('info', 'WireGuard works again');
        problem = '';
      } catch (error) {
        const line = `encrypted packets cannot reach other hosts: ${causeOf(error)}`;
        if (line !== problem) log('warn', line);
        problem = line;
      }
    },
    tryOut: () => findDriver(true).then((now) => ('lack' in now ? lackHere(now) : null)),
    news: () => ({
      ...(found && newsOf(found, options.keys)),
      ...handshakesOf(held),
    }),
    faults: () => (problem === '' ? [] : [problem]),
    close: () => {
      unwatch();
      clearTimeout(timer);
    },
  };
}

const lackHere = ({ lack }: { lack: string }): string => lack.replace(' there,', ',');

function newsOf(
  found: WireGuardSupport,
  { key }: WireGuardKeys,
): Pick<HostOverlay, 'wireGuard' | 'wireGuardFault'> {
  if ('driver' in found) return { wireGuard: { key, isKernel: found.driver === 'kernel' } };
  return found.isMissing ? {} : { wireGuardFault: found.lack };
}

function handshakesOf({ peers, greeted }: Peers): Pick<HostOverlay, 'greeted' | 'awaits'> {
  const awaits = peers.flatMap(({ block, address }) =>
    address === null && !greeted.includes(block) ? block : [],
  );
  return { ...(greeted.length > 0 && { greeted }), ...(awaits.length > 0 && { awaits }) };
}

const causeOf = (error: unknown): string =>
  /already in use/i.test(errorText(error))
    ? `another program is using UDP ${WIREGUARD_PORT}: move it to another port (\`ss -ulpn\` shows which program)`
    : errorText(error);

/**
 * Writes the configuration if it is new or the device holds another one. Returns the peers that have made a
 * handshake.
 */
async function configure(
  options: WireGuardOptions,
  before: WireGuardPeer[],
  peers: WireGuardPeer[],
  isNew: boolean,
): Promise<IpBlock[]> {
  const { keys } = options;
  const read = async () =>
    parseWireGuardDump(await execTool('wg', ['show', WIREGUARD_DEVICE, 'dump']), keys, peers);
  const held = isNew ? null : await read();
  if (held?.isRight) return held.greeted;
  for (const { key } of wireGuardPeersToReset(before, peers))
    await execTool('wg', ['set', WIREGUARD_DEVICE, 'peer', key, 'remove']);
  await applyWireGuardConfig(WIREGUARD_DEVICE, wireGuardConfig(keys, peers), options);
  return (await read()).greeted;
}

const devices = z.array(z.object({ addr_info: z.array(z.object({ local: z.string() })).default([]) }));
const routes = z.array(z.object({ dst: z.string() }));

/**
 * Gives the device this host's end of the tunnel, and a route to the end of each peer. The metric lets
 * `touched.ts` see these routes.
 */
async function route(block: IpBlock, mtu: number, peers: readonly WireGuardPeer[]): Promise<void> {
  const questions = `address show dev ${WIREGUARD_DEVICE}\nroute show dev ${WIREGUARD_DEVICE}\n`;
  const answers = (await execTool('ip', ['-json', '-4', '-batch', '-'], questions)).trim().split('\n');
  const [addresses, ways] = answers.map((line): unknown => JSON.parse(line));
  const own = addressInBlock(block, 0);
  const former = devices
    .parse(addresses)
    .flatMap(({ addr_info }) => addr_info.filter(({ local }) => local !== own));
  const ends = new Set(peers.map(({ end }) => end));
  const gone = routes.parse(ways).filter(({ dst }) => !ends.has(`${dst}/32`));
  await runIpBatch('ip', [
    `link set ${WIREGUARD_DEVICE} mtu ${mtu} up`,
    `address replace ${own}/32 dev ${WIREGUARD_DEVICE}`,
    ...gone.map(({ dst }) => `route delete ${dst} dev ${WIREGUARD_DEVICE}`),
    ...former.map(({ local }) => `address delete ${local}/32 dev ${WIREGUARD_DEVICE}`),
    ...[...ends].map((end) => `route replace ${end} dev ${WIREGUARD_DEVICE} metric ${IP_ROUTE_PROTO}`),
  ]);
}
