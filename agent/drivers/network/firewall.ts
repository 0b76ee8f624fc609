/**
 * Firewall rules that decide who may reach containers, and how containers reach out. These rules drop, and a drop in
 * any chain is final; `base/system/firewall-openings.ts` accepts packets that other rules would drop.
 */

import { addressIn, blockText } from '../../../protocol/base/addresses/range.ts';
import { METRICS_PORT } from '../../../protocol/base/contract/names.ts';
import type { NetworkPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  BRIDGES,
  DEVICES,
  PORT_MARK,
  quoted,
  TABLE,
  TUNNEL,
  TUNNEL_PORT,
} from '../../base/system/link-names.ts';
import { waitingLookupsOf } from '../dns/waiting.ts';
import { CLONES_IN_BRIDGE, CLONES_IN_ROUTING, FROM_CLONES } from './clones.ts';
import { encryptedOf, endsOf } from './encrypted-rules.ts';
import { BRIDGED_TO_GROUP, fromBlockToGroup, hearingOf, OTHER_FRAMES } from './hearing.ts';
import { KEEPALIVE_PROBE } from './keepalive.ts';
import type { LinkAddresses } from './link-addresses.ts';
import { directLinks } from './links.ts';
import { BLOCK, blockSetOf, byResident, emptied, setOf } from './nft-text.ts';
import { clientPorts, routedRepliesOf, strayReplies, TO_SERVICES, translatedOf } from './translated.ts';

/** Deletes the tables of these rules. */
export const NO_RULES = emptied('ip', TABLE) + emptied('bridge', TABLE);

/** Makes one transaction that replaces all rules, so that no packet meets half of them. `mac`: of this host's bridge; '': unknown. */
export const rulesOf = (
  plan: NetworkPlan,
  links = directLinks(plan),
  mac = '',
  addresses: LinkAddresses = new Map(),
): string => NO_RULES + routingRulesOf(plan, links) + bridgeRulesOf(plan, mac, addresses);

const routingRulesOf = (plan: NetworkPlan, links: string[]): string => `
table ip ${TABLE} {
  ${setOf('hosts', [...plan.peers.flatMap(({ address, way }) => (way ? [] : address)), ...endsOf(plan.peers)])}
  ${setOf(
    'resolvers',
    plan.peers.map(({ block }) => addressIn(block, 1)),
  )}
  ${setOf(
    'enclosed',
    plan.residents.flatMap(({ address, isEnclosed }) => (isEnclosed ? address : [])),
  )}
  ${blocksOf(plan)}
  ${circlesOf(plan)}
  ${translatedOf(plan)}
  ${encryptedOf(plan, links)}
  ${CLONES_IN_ROUTING}
  ${waitingLookupsOf(plan.patient ?? [])}
  ${setOf('nameless', plan.leaving ?? [])}
  chain arriving {
    type filter hook prerouting priority -301; policy accept;
    ${byWrongDevice} drop
    udp dport ${TUNNEL_PORT} ip saddr @hosts notrack accept
    ip daddr 127.0.0.0/8 iifname { ${quoted(DEVICES)} } drop
  }
  chain departing {
    type filter hook output priority -301; policy accept;
    udp dport ${TUNNEL_PORT} ip daddr @hosts notrack
    ${KEEPALIVE_PROBE} notrack
  }
  chain input {
    type filter hook input priority -10; policy accept;
    ${ofStrangers} drop
    ${FROM_CLONES} goto clone_input
  }
  chain forward {
    type filter hook forward priority -10; policy accept;
    ${ofStrangers} ip daddr @hosts drop
    ct direction reply accept
    ${TO_SERVICES} goto translated
    ${repeatedToLeaving} goto refuse
    ${openToFailed} goto refuse
    ${strayReplies(plan)} drop
    ${FROM_CLONES} goto clone_forward
    ${BRIDGED_TO_GROUP} accept
    ip saddr @enclosed ip daddr ${BLOCK} != @blocks drop
    ${shortWays(plan, links)}
    ct status dnat accept
    ct mark ${PORT_MARK}-${PORT_MARK + 0xffff} accept
    ip daddr ${BLOCK} == @blocks ip saddr ${BLOCK} != @blocks drop
    ${waysOf(links)}
    ip daddr @resolvers meta l4proto { tcp, udp } th dport 53 accept
    ${plan.metricsReaders ? `ip daddr @resolvers tcp dport ${METRICS_PORT} accept` : ''}
    ${WITHIN(plan)}
  }
  chain postrouting {
    type nat hook postrouting priority 90; policy accept;
    oifname != { ${quoted(DEVICES)} } ip saddr ${BLOCK} == @blocks ip daddr ${BLOCK} != @blocks masquerade
    ${clientPorts(plan)}
  }
}`;

const bridgeRulesOf = (plan: NetworkPlan, mac: string, addresses: LinkAddresses): string => `
table bridge ${TABLE} {
  ${blocksOf(plan)}
  ${circlesOf(plan)}
  ${routedRepliesOf(plan, mac)}
  ${CLONES_IN_BRIDGE}
  ${hearingOf(plan, addresses)}
  chain forward {
    type filter hook forward priority 0; policy accept;
    ${fromBlockToGroup(plan)} goto hearing
    ${WITHIN(plan)}
    ${OTHER_FRAMES}
  }
}
`;

/** Matches tunnel packets from non-members; the source address is the only proof of a packet's sender. Containers' packets are caught before they are masqueraded to their host's address. Hosts' packets skip connection tracking, as each would add an entry. */
const ofStrangers = `udp dport ${TUNNEL_PORT} ip saddr != @hosts`;

/** Matches tunnel packets with a member's address on a device that does not lead to that member. Anybody there could have forged them. */
const byWrongDevice = `udp dport ${TUNNEL_PORT} ip saddr @hosts fib saddr . iif oif missing`;

/** Matches a retransmitted SYN to the address of a container that DNS no longer lists. That container has most likely ended, and its host would not refuse the connection (rule L10). */
const repeatedToLeaving =
  'ct state new ct status & (confirmed | dnat) == confirmed meta l4proto tcp ip daddr @nameless';

/** Matches open connections to containers of failed hosts. TCP treats an ICMP error as temporary, so only a reset ends them (rule L11). */
const openToFailed = `ip daddr ${BLOCK} != @present ip daddr ${BLOCK} == @blocks oifname != { ${quoted(BRIDGES)} } meta l4proto tcp ct state established`;

/**
 * Accepts nearly all packets between hosts early, and only those that later rules would accept too. The sender's host
 * checks the networks; the receiver's host checks that the sender is in the mesh.
 */
function shortWays({ block }: NetworkPlan, links: readonly string[]): string {
  const [own, others] = [quoted(BRIDGES), quoted([TUNNEL, ...links])];
  return `iifname { ${own} } oifname { ${others} } ip saddr vmap @residents
    iifname { ${others} } oifname { ${own} } ip saddr != ${blockText(block)} ip saddr ${BLOCK} == @blocks accept`;
}

/**
 * Drops packets with our addresses that come from foreign devices, and rejects those to hosts that are gone, which
 * would otherwise leave by the default route.
 */
function waysOf(links: readonly string[]): string {
  const ways = quoted([...DEVICES, ...links]);
  return `ip saddr ${BLOCK} == @blocks iifname != { ${ways} } drop
    ip saddr ${BLOCK} == @blocks ip daddr ${BLOCK} == @blocks oifname != { ${ways} } reject with icmp type host-unreachable`;
}

/**
 * Checks a container's networks on its own host, which knows them before the container runs. The bridge tracks no
 * connections and needs none, since both ends are on this host.
 */
const WITHIN = ({ block }: NetworkPlan): string =>
  `ip saddr ${blockText(block)} ip daddr ${BLOCK} == @blocks goto within`;

/** Lists the mesh's blocks. Other addresses of its range are not ours to filter. */
const blocksOf = ({ leased }: NetworkPlan): string => blockSetOf('blocks', leased);

function circlesOf({ circles, residents }: NetworkPlan): string {
  const used = new Set(residents.flatMap((resident) => resident.circles));
  return [
    ...[...used].map((at) => setOf(`circle${at}`, circles[at]?.members ?? [])),
    byResident('residents', residents, (at) => `ip daddr @circle${at} accept`),
    'chain within { ip saddr vmap @residents; drop; }',
  ].join('\n  ');
}
