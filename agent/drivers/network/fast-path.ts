/**
 * Rules that hand TCP packets between containers of one network straight to the tunnel, and from there to the
 * bridge. These packets skip routing, connection tracking and the firewall, which would take a fifth of the
 * speed.
 *
 * Both directions have the same conditions, so that connection tracking sees all packets of a connection or
 * none. All other packets take the slow path, where `firewall.ts` decides on them. Only the server's host
 * takes the fast path: the client's host may have translated the address of a service, and must then change
 * the replies back (rule L7).
 */
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  LOW_SOURCE_PORT_FWMARK,
  MIN_EPHEMERAL_PORT,
  NFT_TABLE,
  quotedList,
  VXLAN_DEVICE,
  VXLAN_OVERHEAD,
} from '../../base/system/link-names.ts';
import { nftAddressSet, nftDeleteTable, nftElements, nftVerdictMap } from './nft-text.ts';
import type { FastPathDevices } from './wiring.ts';

export const NFT_DELETE_FAST_PATH = nftDeleteTable('netdev', NFT_TABLE);

/**
 * Only TCP takes the fast path, since its ends agree on the packet size. Other protocols need routing to
 * fragment large packets.
 */
const TCP = 'ip protocol tcp';
/** Each host's end of the tunnel has the first address of its block. */
const OTHER_END = 'ip daddr & 255.255.255.0';

/**
 * Makes the rules, which replace the earlier ones. Packets are taken from a container's link, or a little
 * later from the bridge if `wiring` does not list that link.
 */
export function fastPathRules({ peers, circles, residents }: OverlayPlan, wiring: FastPathDevices): string {
  // Only routing tells a sender that its packet is too large for the way to a host.
  const tunnelled = peers.filter(
    ({ path, mtu, isRouted }) => path === 'vxlan' && !isRouted && wiring.mtu <= mtu - VXLAN_OVERHEAD,
  );
  const blocks = new Set(tunnelled.map(({ block }) => block));
  const isTunnelled = (address: string): boolean => blocks.has(ipBlockOf(address) ?? -1);
  // Connections to these ports may have come by a published one, and connection tracking must change their
  // addresses back. The set needs a name: `nft` 1.0.6 joins two comparisons with a single port into a wrong
  // one.
  const untranslated = (at: number): string =>
    circles[at]?.targets.length ? `tcp sport != @targets${at} tcp dport != @targets${at} ` : '';
  const sets = circles.flatMap(({ members, targets }, at) => [
    nftAddressSet(`circle${at}`, members.filter(isTunnelled)),
    `set targets${at} { type inet_service; ${nftElements(targets.map(String))} }`,
  ]);
  const send = (at: number): string =>
    `ip daddr @circle${at} ${untranslated(at)}fwd ip to ${OTHER_END} device "${VXLAN_DEVICE}"`;
  const deliver = (at: number): string =>
    `ip saddr @circle${at} ${untranslated(at)}fwd ip to ip daddr device "${wiring.bridge}"`;
  return `
${NFT_DELETE_FAST_PATH}
table netdev ${NFT_TABLE} {
  ${sets.join('\n  ')}
  ${nftVerdictMap('senders', residents, send)}
  ${nftVerdictMap('receivers', residents, deliver)}
  chain departing {
    type filter hook ingress devices = { ${quotedList([wiring.bridge, ...wiring.links])} } priority 500; policy accept;
    ${TCP} tcp sport < ${MIN_EPHEMERAL_PORT} meta mark != ${LOW_SOURCE_PORT_FWMARK} ip saddr vmap @senders
  }
  chain arriving {
    type filter hook ingress device "${VXLAN_DEVICE}" priority 500; policy accept;
    ${TCP} tcp dport < ${MIN_EPHEMERAL_PORT} ip daddr vmap @receivers
  }
}
`;
}
