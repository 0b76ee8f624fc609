/**
 * Rules that hand TCP packets between containers of one network straight to the tunnel, and from there to the bridge. These packets
 * skip routing, connection tracking and the firewall, which would take a fifth of the speed.
 *
 * Both directions have the same conditions, so that connection tracking sees all packets of a connection or none. All other
 * packets take the slow path, where `firewall.ts` decides on them. Only the server's host takes the fast path: the client's host may have
 * translated the address of a service, and must then change the replies back (rule L7).
 */
import { blockWith } from '../../../protocol/base/addresses/range.ts';
import type { NetworkPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  FIRST_CLIENT_PORT,
  LOW_PORT_MARK,
  quoted,
  TABLE,
  TUNNEL,
  TUNNEL_BYTES,
} from '../../base/system/link-names.ts';
import { byResident, elementsOf, emptied, setOf } from './nft-text.ts';
import type { Wiring } from './wiring.ts';

export const NO_SHORTCUT = emptied('netdev', TABLE);

/** Only TCP takes the fast path, since its ends agree on the packet size. Other protocols need routing to fragment large packets. */
const TCP = 'ip protocol tcp';
/** Each host's end of the tunnel has the first address of its block. */
const OTHER_END = 'ip daddr & 255.255.255.0';

/**
 * Makes the rules, which replace the earlier ones. Packets are taken from a container's link, or a little later from the bridge
 * if `wiring` does not list that link.
 */
export function shortcutOf({ peers, circles, residents }: NetworkPlan, wiring: Wiring): string {
  // Only routing tells a sender that its packet is too large for the way to a host.
  const tunnelled = peers.filter(({ path, mtu }) => path === 'vxlan' && wiring.mtu <= mtu - TUNNEL_BYTES);
  const blocks = new Set(tunnelled.map(({ block }) => block));
  const isTunnelled = (address: string): boolean => blocks.has(blockWith(address) ?? -1);
  // Connections to these ports may have come by a published one, and connection tracking must change their addresses back.
  // The set needs a name: `nft` 1.0.6 joins two comparisons with a single port into a wrong one.
  const untranslated = (at: number): string =>
    circles[at]?.targets.length ? `tcp sport != @targets${at} tcp dport != @targets${at} ` : '';
  const sets = circles.flatMap(({ members, targets }, at) => [
    setOf(`circle${at}`, members.filter(isTunnelled)),
    `set targets${at} { type inet_service; ${elementsOf(targets.map(String))} }`,
  ]);
  const send = (at: number): string =>
    `ip daddr @circle${at} ${untranslated(at)}fwd ip to ${OTHER_END} device "${TUNNEL}"`;
  const deliver = (at: number): string =>
    `ip saddr @circle${at} ${untranslated(at)}fwd ip to ip daddr device "${wiring.bridge}"`;
  return `
${NO_SHORTCUT}
table netdev ${TABLE} {
  ${sets.join('\n  ')}
  ${byResident('senders', residents, send)}
  ${byResident('receivers', residents, deliver)}
  chain departing {
    type filter hook ingress devices = { ${quoted([wiring.bridge, ...wiring.links])} } priority 500; policy accept;
    ${TCP} tcp sport < ${FIRST_CLIENT_PORT} meta mark != ${LOW_PORT_MARK} ip saddr vmap @senders
  }
  chain arriving {
    type filter hook ingress device "${TUNNEL}" priority 500; policy accept;
    ${TCP} tcp dport < ${FIRST_CLIENT_PORT} ip daddr vmap @receivers
  }
}
`;
}
