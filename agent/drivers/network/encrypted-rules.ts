/**
 * The firewall rules for an encrypted network. Only containers' packets, the tunnel's and calls between sites
 * pass through WireGuard, and no packet of a container leaves unencrypted (rule X3).
 */
import { isIPv4 } from 'node:net';
import { addressInBlock, blockCidr } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPeer, OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { isWildcardAddress } from '../../base/system/address.ts';
import {
  OVERLAY_DEVICES,
  quotedList,
  VXLAN_DEVICE,
  VXLAN_PORT,
  WIREGUARD_DEVICE,
} from '../../base/system/link-names.ts';
import { NFT_BLOCK_MASK, nftAddressSet } from './nft-text.ts';

export const usesWireGuard = ({ isEncrypted, peers }: OverlayPlan): boolean =>
  isEncrypted === true || peers.some(({ encryption }) => encryption !== undefined);

/** Lists the addresses from which other hosts' tunnel packets come out of WireGuard. */
export const wireGuardSources = (peers: readonly OverlayPeer[]): string[] =>
  peers.flatMap(({ block, encryption }) => (encryption ? addressInBlock(block, 0) : []));

/**
 * Makes the sets and chains. `links`: devices of the plain routes that still exist during a changeover.
 *
 * A tunnel that is bound to the agent's address would send from that address, which no peer's WireGuard
 * takes. So the source is always set. That spoils the UDP checksum where the inner one is offloaded, so the
 * receiver clears it: WireGuard has checked the packet already.
 *
 * Packets for a host whose route is not made yet, or was deleted, would leave by the default route. The last
 * chain runs after masquerading, so every packet that still has an address of the mesh is one of them. It
 * also lowers TCP's segment size, since a client outside may get no ICMP (rule X4). And it drops this host's
 * errors about a client's packet from the tunnel, which would quote that packet outside.
 */
export function encryptionNftRules(plan: OverlayPlan, links: readonly string[]): string {
  if (!usesWireGuard(plan)) return '';
  const { block, peers } = plan;
  const own = addressInBlock(block, 0);
  const changed = peers.flatMap(({ address, encryption }) =>
    encryption?.takesPlain === false ? address : [],
  );
  const agents = agentsOf(plan);
  const outside = `oifname != { ${quotedList(['lo', ...OVERLAY_DEVICES, ...links])} }`;
  return `${nftAddressSet('ends', wireGuardSources(peers))}
  ${nftAddressSet('encrypted', changed)}
  ${agents}
  chain decrypted {
    type filter hook prerouting priority -302; policy accept;
    iifname "${WIREGUARD_DEVICE}" ip daddr ${blockCidr(block)} ip daddr != ${own} accept
    iifname "${WIREGUARD_DEVICE}" ip daddr ${own} udp dport ${VXLAN_PORT} udp checksum set 0 accept
    ${agents && `iifname "${WIREGUARD_DEVICE}" ip saddr @agents ip daddr ${own} meta l4proto tcp accept`}
    iifname "${WIREGUARD_DEVICE}" drop
    udp dport ${VXLAN_PORT} ip saddr @ends drop
    udp dport ${VXLAN_PORT} ip saddr @encrypted drop
  }
  chain encrypting {
    type filter hook output priority -300; policy accept;
    oifname "${WIREGUARD_DEVICE}" udp dport ${VXLAN_PORT} ip saddr != ${own} ip saddr set ${own}
  }
  chain passing {
    type filter hook forward priority -11; policy accept;
    ip daddr @ends drop
  }
  chain leaving {
    type filter hook postrouting priority 110; policy accept;
    tcp flags & syn == syn oifname { ${quotedList([VXLAN_DEVICE, WIREGUARD_DEVICE])} } tcp option maxseg size set rt mtu
    ${outside} ip saddr ${NFT_BLOCK_MASK} == @blocks drop
    ${outside} ip daddr ${NFT_BLOCK_MASK} == @blocks drop
    ${outside} meta l4proto icmp ct state related ct original ip daddr ${NFT_BLOCK_MASK} == @blocks drop
  }`;
}

/**
 * Lists the hosts of other sites, which may connect to this one inside WireGuard (rule X8). An agent that
 * listens on one address gets these connections too, since a refusal would mean that it is down.
 */
function agentsOf({ block, peers, listen }: OverlayPlan): string {
  const ends = wireGuardSources(peers.filter(({ way }) => way !== undefined));
  if (ends.length === 0 || !listen) return '';
  const toListener = `chain agent_address {
    type nat hook prerouting priority -120; policy accept;
    iifname "${WIREGUARD_DEVICE}" ip daddr ${addressInBlock(block, 0)} tcp dport ${listen.port} dnat to ${listen.address}
  }`;
  return `${nftAddressSet('agents', ends)}
  ${isIPv4(listen.address) && !isWildcardAddress(listen.address) ? toListener : ''}`;
}
