/** Keeps the WireGuard device, its peers and the routes into it. */

import { z } from 'zod';
import { addressInBlock, blockCidr, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { WIREGUARD_PORT } from '../../../protocol/base/words/encryption.ts';
import { type OverlayPlan, WIREGUARD_OVERHEAD_BYTES } from '../../../protocol/network/overlay/plan.ts';
import type { HostOverlay } from '../../../protocol/network/overlay/state.ts';
import { errorText } from '../../base/system/error-text.ts';
import { IP_ROUTE_PROTO, WIREGUARD_DEVICE, WIREGUARD_ROUTE_METRIC } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { execTool } from '../../base/system/tools.ts';
import { firewallWithoutWireGuard } from './blocked-by.ts';
import { usesWireGuard } from './encrypted-rules.ts';
import { runIpBatch } from './links.ts';
import { routeLoopbackThrough } from './return-routes.ts';
import { readNftChains } from './ruleset.ts';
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
/** The host's own firewall is read at most this often. */
const FIREWALL_MS = 30_000;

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
  const findFirewallObstacle = firewallObstacleFinder();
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
        const able = await findDriver();
        const lack = 'driver' in able && !plan.isEncrypted ? await findFirewallObstacle() : null;
        found = lack === null ? able : { lack };
        // A single host needs no WireGuard.
        const isUsed = usesWireGuard(plan) && ('driver' in found || plan.peers.length > 0);
        await (isUsed ? bring(found, plan, isTouched) : takeDown());
        if (problem !== '' && isUsed) log('info', 'WireGuard works again');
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

function firewallObstacleFinder(): () => Promise<string | null> {
  let last = { at: Number.NEGATIVE_INFINITY, lack: null as string | null };
  return async () => {
    if (performance.now() - last.at >= FIREWALL_MS)
      last = { at: performance.now(), lack: firewallWithoutWireGuard(await readNftChains().catch(() => [])) };
    return last.lack;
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
 * Gives the device this host's end of the tunnel, and routes to each peer's end and block. The metrics let
 * `touched.ts` see these routes. The block keeps its route into the tunnel too, which drops all packets if
 * the device vanishes (rule X3).
 */
async function route(block: IpBlock, mtu: number, peers: readonly WireGuardPeer[]): Promise<void> {
  const questions = `address show dev ${WIREGUARD_DEVICE}\nroute show dev ${WIREGUARD_DEVICE}\n`;
  const answers = (await execTool('ip', ['-json', '-4', '-batch', '-'], questions)).trim().split('\n');
  const [addresses, ways] = answers.map((line): unknown => JSON.parse(line));
  const own = addressInBlock(block, 0);
  const former = devices
    .parse(addresses)
    .flatMap(({ addr_info }) => addr_info.filter(({ local }) => local !== own));
  const wanted = new Map(peers.map((peer) => [addressInBlock(peer.block, 0), `metric ${IP_ROUTE_PROTO}`]));
  const direct = `src ${addressInBlock(block, 1)} metric ${WIREGUARD_ROUTE_METRIC}`;
  for (const { block: theirs, routeMtu } of peers)
    if (routeMtu !== null) wanted.set(blockCidr(theirs), `${direct} mtu ${routeMtu}`);
  const gone = routes.parse(ways).filter(({ dst }) => !wanted.has(dst));
  await runIpBatch('ip', [
    `link set ${WIREGUARD_DEVICE} mtu ${mtu} up`,
    `address replace ${own}/32 dev ${WIREGUARD_DEVICE}`,
    ...gone.map(({ dst }) => `route delete ${dst} dev ${WIREGUARD_DEVICE}`),
    ...former.map(({ local }) => `address delete ${local}/32 dev ${WIREGUARD_DEVICE}`),
    ...[...wanted].map(([to, rest]) => `route replace ${to} dev ${WIREGUARD_DEVICE} ${rest}`),
  ]);
  await routeLoopbackThrough([WIREGUARD_DEVICE]);
}
