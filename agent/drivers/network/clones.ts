/**
 * The firewall rules that let the containers of clones reach only their own networks and DNS. The rules match
 * these containers by MAC address, so they also apply before a plan lists a container and after it has
 * dropped it (rule Q2).
 */
import { CLONE_MAC_PREFIX } from '../../../protocol/network/overlay/address.ts';
import { BRIDGES, quotedList } from '../../base/system/link-names.ts';
import { NFT_BLOCK_MASK } from './nft-text.ts';

/** Matches the first five bytes of a frame's source. */
const OF_CLONES = `@ll,48,40 0x${CLONE_MAC_PREFIX.replaceAll(':', '')}`;
const DNS = 'meta l4proto { tcp, udp } th dport 53';

export const MATCH_FROM_CLONES = `iifname { ${quotedList(BRIDGES)} } ${OF_CLONES}`;

/**
 * Connections are refused at once, so that programs need not wait for a timeout. The host itself may connect
 * to a clone. A published port leads to an address of the mesh, so translated connections are refused too.
 */
export const CLONE_ROUTING_CHAINS = `chain clone_input {
    ct direction reply accept
    ${DNS} accept
    goto refuse
  }
  chain clone_forward {
    ct status dnat goto refuse
    ip daddr @resolvers ${DNS} accept
    ip daddr ${NFT_BLOCK_MASK} != @blocks goto refuse
    goto within
  }`;

/**
 * Stops IPv6, by which a container reaches the link-local address of its host, and broadcasts to other
 * containers.
 */
export const CLONE_BRIDGE_CHAINS = `chain clone_arriving {
    type filter hook prerouting priority -300; policy accept;
    ${OF_CLONES} meta protocol != { ip, arp } drop
  }
  chain clone_forward {
    type filter hook forward priority -10; policy accept;
    ${OF_CLONES} meta protocol ip goto within
  }`;
