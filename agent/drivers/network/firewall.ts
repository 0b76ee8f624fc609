/**
 * Firewall rules that decide who may reach containers, and how containers reach out. These rules drop, and a
 * drop in any chain is final; `base/system/accept-rules.ts` accepts packets that other rules would drop.
 */

import { addressInBlock, blockCidr } from '../../../protocol/base/addresses/range.ts';
import { METRICS_PORT } from '../../../protocol/base/contract/names.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  BRIDGES,
  MESH_PORT_FWMARK,
  NFT_TABLE,
  OVERLAY_DEVICES,
  quotedList,
  VXLAN_DEVICE,
  VXLAN_PORT,
  WIREGUARD_DEVICE,
} from '../../base/system/link-names.ts';
import { waitingDnsRules } from '../dns/waiting.ts';
import { CLONE_BRIDGE_CHAINS, CLONE_ROUTING_CHAINS, MATCH_FROM_CLONES } from './clones.ts';
import { encryptionNftRules, wireGuardSources } from './encrypted-rules.ts';
import { MATCH_KEEPALIVE_PROBE } from './keepalive.ts';
import type { VethAddresses } from './link-addresses.ts';
import { directRouteDevices } from './links.ts';
import {
  MATCH_BRIDGED_MULTICAST,
  matchLocalMulticast,
  multicastRules,
  NON_IPV4_FRAME_RULES,
} from './multicast-rules.ts';
import { NFT_BLOCK_MASK, nftAddressSet, nftBlockSet, nftDeleteTable, nftVerdictMap } from './nft-text.ts';
import {
  clientSnatRules,
  localReplyRoutingRules,
  MATCH_TO_SERVICE_IPS,
  matchOutOfWindow,
  serviceIpFilterRules,
} from './translated.ts';

/** Deletes the tables of these rules. */
export const NFT_DELETE_FIREWALL = nftDeleteTable('ip', NFT_TABLE) + nftDeleteTable('bridge', NFT_TABLE);

/**
 * Makes one transaction that replaces all rules, so that no packet meets half of them. `mac`: of this host's
 * bridge; '': unknown.
 */
export const firewallRules = (
  plan: OverlayPlan,
  links = directRouteDevices(plan),
  mac = '',
  addresses: VethAddresses = new Map(),
): string => NFT_DELETE_FIREWALL + routingRulesOf(plan, links) + bridgeRulesOf(plan, mac, addresses);

const routingRulesOf = (plan: OverlayPlan, links: string[]): string => `
table ip ${NFT_TABLE} {
  ${nftAddressSet('hosts', [...plan.peers.flatMap(({ address, way }) => (way ? [] : address)), ...wireGuardSources(plan.peers)])}
  ${nftAddressSet(
    'resolvers',
    plan.peers.map(({ block }) => addressInBlock(block, 1)),
  )}
  ${nftAddressSet(
    'enclosed',
    plan.residents.flatMap(({ address, isEnclosed }) => (isEnclosed ? address : [])),
  )}
  ${blocksOf(plan)}
  ${memberSetRules(plan)}
  ${serviceIpFilterRules(plan)}
  ${encryptionNftRules(plan, links)}
  ${CLONE_ROUTING_CHAINS}
  ${waitingDnsRules(plan.patient ?? [])}
  ${nftAddressSet('nameless', plan.leaving ?? [])}
  chain arriving {
    type filter hook prerouting priority -301; policy accept;
    ${byWrongDevice} drop
    udp dport ${VXLAN_PORT} ip saddr @hosts notrack accept
    ip daddr 127.0.0.0/8 iifname { ${quotedList(OVERLAY_DEVICES)} } drop
  }
  chain departing {
    type filter hook output priority -301; policy accept;
    udp dport ${VXLAN_PORT} ip daddr @hosts notrack
    ${MATCH_KEEPALIVE_PROBE} notrack
  }
  chain input {
    type filter hook input priority -10; policy accept;
    ${ofStrangers} drop
    ${MATCH_FROM_CLONES} goto clone_input
  }
  ${FAILED_CHAIN}
  chain forward {
    type filter hook forward priority -10; policy accept;
    ${ofStrangers} ip daddr @hosts drop
    ct direction reply accept
    ${MATCH_TO_SERVICE_IPS} goto translated
    ${repeatedToLeaving} goto refuse
    ${toFailed} jump failed
    ${matchOutOfWindow(plan)} drop
    ${MATCH_FROM_CLONES} goto clone_forward
    ${MATCH_BRIDGED_MULTICAST} accept
    ip saddr @enclosed ip daddr ${NFT_BLOCK_MASK} != @blocks drop
    ${shortWays(plan, links)}
    ct status dnat accept
    ct mark ${MESH_PORT_FWMARK}-${MESH_PORT_FWMARK + 0xffff} accept
    ip daddr ${NFT_BLOCK_MASK} == @blocks ip saddr ${NFT_BLOCK_MASK} != @blocks drop
    ${waysOf(links)}
    ip daddr @resolvers meta l4proto { tcp, udp } th dport 53 accept
    ${plan.metricsReaders ? `ip daddr @resolvers tcp dport ${METRICS_PORT} accept` : ''}
    ${WITHIN(plan)}
  }
  chain postrouting {
    type nat hook postrouting priority 90; policy accept;
    oifname != { ${quotedList(OVERLAY_DEVICES)} } ip saddr ${NFT_BLOCK_MASK} == @blocks ip daddr ${NFT_BLOCK_MASK} != @blocks masquerade
    ${clientSnatRules(plan)}
  }
}`;

const bridgeRulesOf = (plan: OverlayPlan, mac: string, addresses: VethAddresses): string => `
table bridge ${NFT_TABLE} {
  ${blocksOf(plan)}
  ${memberSetRules(plan)}
  ${localReplyRoutingRules(plan, mac)}
  ${CLONE_BRIDGE_CHAINS}
  ${multicastRules(plan, addresses)}
  chain forward {
    type filter hook forward priority 0; policy accept;
    ${matchLocalMulticast(plan)} goto hearing
    ${WITHIN(plan)}
    ${NON_IPV4_FRAME_RULES}
  }
}
`;

/**
 * Matches tunnel packets from non-members; the source address is the only proof of a packet's sender.
 * Containers' packets are caught before they are masqueraded to their host's address. Hosts' packets skip
 * connection tracking, as each would add an entry.
 */
const ofStrangers = `udp dport ${VXLAN_PORT} ip saddr != @hosts`;

/**
 * Matches tunnel packets with a member's address on a device that does not lead to that member. Anybody there
 * could have forged them.
 */
const byWrongDevice = `udp dport ${VXLAN_PORT} ip saddr @hosts fib saddr . iif oif missing`;

/**
 * Matches a retransmitted SYN to the address of a container that DNS no longer lists. That container has most
 * likely ended, and its host would not refuse the connection (rule L10).
 */
const repeatedToLeaving =
  'ct state new ct status & (confirmed | dnat) == confirmed meta l4proto tcp ip daddr @nameless';

/** Matches packets to containers of failed hosts. */
const toFailed = `ip daddr ${NFT_BLOCK_MASK} != @present ip daddr ${NFT_BLOCK_MASK} == @blocks oifname != { ${quotedList(BRIDGES)} }`;

/** TCP treats an ICMP error as temporary, so only a reset ends an open connection (rule L11). */
const FAILED_CHAIN = `chain failed {
    meta l4proto tcp ct state established goto refuse
    iifname { ${quotedList(BRIDGES)} } reject with icmp type host-unreachable
  }`;

/**
 * Accepts nearly all packets between hosts early, and only those that later rules would accept too. The
 * sender's host checks the networks; the receiver's host checks that the sender is in the mesh.
 */
function shortWays({ block }: OverlayPlan, links: readonly string[]): string {
  const [own, others] = [quotedList(BRIDGES), quotedList([VXLAN_DEVICE, WIREGUARD_DEVICE, ...links])];
  return `iifname { ${own} } oifname { ${others} } ip saddr vmap @residents
    iifname { ${others} } oifname { ${own} } ip saddr != ${blockCidr(block)} ip saddr ${NFT_BLOCK_MASK} == @blocks accept`;
}

/**
 * Drops packets with our addresses that come from foreign devices, and rejects those whose route is
 * missing, which would otherwise leave by the default route.
 */
function waysOf(links: readonly string[]): string {
  const ways = quotedList([...OVERLAY_DEVICES, ...links]);
  return `ip saddr ${NFT_BLOCK_MASK} == @blocks iifname != { ${ways} } drop
    ip saddr ${NFT_BLOCK_MASK} == @blocks ip daddr ${NFT_BLOCK_MASK} == @blocks oifname != { ${ways} } reject with icmp type host-unreachable`;
}

/**
 * Checks a container's networks on its own host, which knows them before the container runs. The bridge
 * tracks no connections and needs none, since both ends are on this host.
 */
const WITHIN = ({ block }: OverlayPlan): string =>
  `ip saddr ${blockCidr(block)} ip daddr ${NFT_BLOCK_MASK} == @blocks goto within`;

/** Lists the mesh's blocks. Other addresses of its range are not ours to filter. */
const blocksOf = ({ leased }: OverlayPlan): string => nftBlockSet('blocks', leased);

function memberSetRules({ circles, residents }: OverlayPlan): string {
  const used = new Set(residents.flatMap((resident) => resident.circles));
  return [
    ...[...used].map((at) => nftAddressSet(`circle${at}`, circles[at]?.members ?? [])),
    nftVerdictMap('residents', residents, (at) => `ip daddr @circle${at} accept`),
    'chain within { ip saddr vmap @residents; drop; }',
  ].join('\n  ');
}
