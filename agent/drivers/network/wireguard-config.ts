/** Writes WireGuard's configuration, and reads what the device holds of it. */
import { hkdfSync } from 'node:crypto';
import { blockCidr, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { WIREGUARD_PORT } from '../../../protocol/base/words/encryption.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { publicKeyOf } from '../../base/keys/node-crypto.ts';

/** Keeps the way through a NAT router open. It also makes a new peer begin the handshake at once. */
const KEEPALIVE_S = 25;
/** Other sites learn a router's new address only from the next packet that comes through it (rule X6). */
const BEHIND_NAT_KEEPALIVE_S = 2;

/** Keepalives renew a session every two to three minutes, so an older handshake proves nothing. */
const MAX_HANDSHAKE_AGE_S = 240;

/** The private key (`secret`) and the public key (`key`), in base64. */
export interface WireGuardKeys {
  secret: string;
  key: string;
}

/** Derives this host's keys from the private half of its sealing key (rule X1). */
export function deriveWireGuardKeys(seed: Uint8Array): WireGuardKeys {
  const secret = Buffer.from(hkdfSync('sha256', seed, 'shoal wireguard 1', '', 32));
  const key = Buffer.from(publicKeyOf('x25519', secret));
  return { secret: secret.toString('base64'), key: key.toString('base64') };
}

export interface WireGuardPeer {
  block: IpBlock;
  key: string;
  /** null: the peer is behind NAT, and WireGuard learns its address from its packets (rule X6) */
  address: string | null;
  keepaliveS: number;
  isWaiting: boolean;
  /** the MTU of the route that leads the peer's block into WireGuard; null: its packets take the tunnel */
  routeMtu: number | null;
}

export const wireGuardPeers = ({ peers, isBehindNat }: OverlayPlan): WireGuardPeer[] =>
  peers.flatMap(({ block, address, way, isWaiting = false, encryption, isRouted, mtu }) => {
    if (!encryption?.key) return [];
    return {
      block,
      key: encryption.key,
      address: way === 'tunnel' ? null : address,
      keepaliveS: isBehindNat && way === 'public' ? BEHIND_NAT_KEEPALIVE_S : KEEPALIVE_S,
      isWaiting,
      routeMtu: isRouted ? mtu : null,
    };
  });

/**
 * Lists the peers that the device must forget before it gets them again: one that has begun to wait has no
 * session with this host (rule X7), and one that turns out to be behind NAT is not at the address that was
 * written for it.
 */
export function wireGuardPeersToReset(
  before: readonly WireGuardPeer[],
  peers: readonly WireGuardPeer[],
): WireGuardPeer[] {
  const earlier = new Map(before.map((peer) => [peer.key, peer]));
  return peers.filter(({ key, address, isWaiting }) =>
    address === null ? Boolean(earlier.get(key)?.address) : isWaiting && !earlier.get(key)?.isWaiting,
  );
}

function sectionOf({ key, address, block, keepaliveS }: WireGuardPeer): string {
  const peer = `[Peer]\nPublicKey = ${key}\nAllowedIPs = ${blockCidr(block)}\n`;
  if (address === null) return peer;
  return `${peer}Endpoint = ${address}:${WIREGUARD_PORT}\nPersistentKeepalive = ${keepaliveS}\n`;
}

export function wireGuardConfig({ secret }: WireGuardKeys, peers: readonly WireGuardPeer[]): string {
  const sections = peers.map(sectionOf);
  return [`[Interface]\nPrivateKey = ${secret}\nListenPort = ${WIREGUARD_PORT}\n`, ...sections].join('');
}

export interface WireGuardState {
  /**
   * True if the device has our key, our port and exactly these peers. Endpoints do not count, since WireGuard
   * follows a peer that moves.
   */
  isRight: boolean;
  /** blocks of the peers that have lately made a handshake */
  greeted: IpBlock[];
}

/** Compares the output of `wg show DEVICE dump` with the wanted peers. */
export function parseWireGuardDump(
  dump: string,
  { key }: WireGuardKeys,
  peers: readonly WireGuardPeer[],
  nowS = Date.now() / 1000,
): WireGuardState {
  const [own = [], ...lines] = dump
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t'));
  const handshakes = new Map(lines.map(([peer, , , allowed, at]) => [`${peer} ${allowed}`, Number(at)]));
  const found = peers.map((peer) => handshakes.get(`${peer.key} ${blockCidr(peer.block)}`));
  const isOwn = own[1] === key && Number(own[2]) === WIREGUARD_PORT;
  return {
    isRight: isOwn && lines.length === peers.length && !found.includes(undefined),
    greeted: peers.flatMap(({ block }, at) => (nowS - (found[at] ?? 0) < MAX_HANDSHAKE_AGE_S ? block : [])),
  };
}
