/**
 * The firewall's rules for connections to the addresses of services, which `translations.ts` has led to tasks
 * (rules L5, L7).
 */
import { addressInBlock, blockCidr } from '../../../protocol/base/addresses/range.ts';
import { SERVICE_IP_RANGE } from '../../../protocol/base/addresses/service-block.ts';
import { DISCARD_PORT } from '../../../protocol/membership/verdict/endpoints.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  BRIDGES,
  LOW_SOURCE_PORT_FWMARK,
  MIN_EPHEMERAL_PORT,
  quotedList,
} from '../../base/system/link-names.ts';
import { NFT_BLOCK_MASK, nftAddressSet, nftBlockSet, nftElements, nftVerdictMap } from './nft-text.ts';

const FROM_CONTAINERS = `iifname { ${quotedList(BRIDGES)} }`;

export const MATCH_TO_SERVICE_IPS = `ct original ip daddr ${SERVICE_IP_RANGE} ${FROM_CONTAINERS}`;

/**
 * Accepts a connection whose task is on a network of the client, and on a host that has not failed. All other
 * connections are refused at once, even open ones. Packets of a container that is not known yet, or that meet
 * a map while it is replaced, are dropped, so that they are sent again. Probes of `shoal doctor` are dropped
 * too, since it would take a refusal for a task's answer. A refused packet first gets its original
 * destination back: where bridged packets pass the firewall, the kernel does not translate the reset. ICMP
 * redirects are dropped: the kernel would send them because packets between containers of this host leave by
 * the bridge that they came from.
 */
export function serviceIpFilterRules({ block, peers, residents }: OverlayPlan): string {
  const addresses = residents.map(({ address }) => address);
  const loops = addresses.map((address) => `${address} . ${address}`);
  const accept = (at: number): string =>
    `ip daddr @circle${at} ip daddr ${NFT_BLOCK_MASK} == @present accept`;
  return `${nftBlockSet('present', [block, ...peers.map((peer) => peer.block)])}
  set loops { type ipv4_addr . ipv4_addr; ${nftElements(loops)} }
  chain refuse {
    tcp dport ${DISCARD_PORT} drop
    meta l4proto tcp ip daddr set ct original ip daddr reject with tcp reset
    reject
  }
  ${nftVerdictMap('clients', residents, accept, ['goto refuse'])}
  chain translated { ip saddr vmap @clients; drop; }
  chain marking {
    type filter hook prerouting priority -150; policy accept;
    ip daddr ${SERVICE_IP_RANGE} tcp sport < ${MIN_EPHEMERAL_PORT} ${FROM_CONTAINERS} meta mark set ${LOW_SOURCE_PORT_FWMARK}
  }
  chain output {
    type filter hook output priority -10; policy accept;
    icmp type redirect oifname { ${quotedList(BRIDGES)} } drop
  }`;
}

/**
 * Matches data that connection tracking finds out of its window. Kernels before 6.1 pass it on without
 * changing its address back, and the client's answer to that resets the connection.
 */
export const matchOutOfWindow = ({ block }: OverlayPlan): string =>
  `ct state invalid ip saddr ${NFT_BLOCK_MASK} == @blocks ip daddr ${blockCidr(block)} tcp dport >= ${MIN_EPHEMERAL_PORT} tcp flags & (syn | fin | rst) == 0`;

/**
 * Keeps the source ports of tracked clients above the ports that take the fast path, even when the kernel has
 * to choose another port. A task that connects to itself sees its host's address as the client, since replies
 * to its own address would not cross the bridge.
 */
export function clientSnatRules({ block }: OverlayPlan): string {
  const high = `meta l4proto tcp snat to :${MIN_EPHEMERAL_PORT}-65535`;
  return `ip saddr . ip daddr @loops snat to ${addressInBlock(block, 1)}
    ct original ip daddr ${SERVICE_IP_RANGE} ip saddr ${blockCidr(block)} ${high}
    ip saddr ${blockCidr(block)} ip daddr ${NFT_BLOCK_MASK} == @blocks tcp sport >= ${MIN_EPHEMERAL_PORT} ${high}`;
}

/**
 * Routes packets between a task and other containers of its host instead of bridging them. The bridge would
 * deliver replies without undoing the translation.
 */
export function localReplyRoutingRules({ residents }: OverlayPlan, mac: string): string {
  const tasks = residents.flatMap(({ address, isAddressed }) => (isAddressed ? address : []));
  if (tasks.length === 0 || mac === '') return '';
  const route = `meta pkttype set host ether daddr set ${mac} accept`;
  return `${nftAddressSet('tasks', tasks)}
  ${nftAddressSet(
    'clients',
    residents.map(({ address }) => address),
  )}
  chain arriving {
    type filter hook prerouting priority -200; policy accept;
    ip saddr @tasks ip daddr @clients ${route}
    ip saddr @clients ip daddr @tasks ${route}
  }`;
}
