/** The names of shoal's objects in the kernel, by which they are found and removed again. */

/** device that carries packets to other hosts */
export const VXLAN_DEVICE = 'shoalvx';
/** device that encrypts the tunnel's packets; it exists only in an encrypted network */
export const WIREGUARD_DEVICE = 'shoalwg';
/** Docker's bridge; the second one is used while containers move to other addresses */
export const BRIDGES = ['shoal0', 'shoal1'] as const;
export const OVERLAY_DEVICES: readonly string[] = [...BRIDGES, VXLAN_DEVICE, WIREGUARD_DEVICE];
/**
 * Name prefix of the veth through which the firewall is checked. Docker's own names continue in lower case
 * after `veth`.
 */
export const FIREWALL_CHECK_VETH_PREFIX = 'vethS';

/**
 * True for our devices and Docker's own bridges, where only containers of this host are and no other host.
 */
export const isContainerInterface = (device: string): boolean =>
  OVERLAY_DEVICES.includes(device) || /^(docker|br-[0-9a-f]{12}$)/.test(device);

/** UDP port, beside the mesh's 7946 and 7947; Swarm uses 4789 and flannel 8472 */
export const VXLAN_PORT = 7948;
export const VXLAN_ID = 7948;
/** TCP ports for large packets of a network check, only inside the tunnel; each running check has one */
export const MTU_CHECK_PORTS = { first: 7948, last: 7957 };
/** bytes that the tunnel adds to a packet */
export const VXLAN_OVERHEAD = 50;
/** protocol number that marks our routes */
export const IP_ROUTE_PROTO = '250';
/** metric of the routes straight into WireGuard, which beat our others, whose metric is that number */
export const WIREGUARD_ROUTE_METRIC = '249';
/** table of nftables, in the families ip, bridge and netdev */
export const NFT_TABLE = 'shoal';
/** table for ports that are open on every host */
export const NFT_PORTS_TABLE = 'shoal-ports';
/** table for the addresses of services */
export const NFT_SERVICE_IP_TABLE = 'shoal-addresses';

/**
 * Linux gives clients ports from this number on. The fast path recognises the server's end of a connection by
 * a lower port.
 */
export const MIN_EPHEMERAL_PORT = 32_768;
/** Mark of packets that a client with a lower port sends to the address of a service. */
export const LOW_SOURCE_PORT_FWMARK = 0x5b000000;

/**
 * Mark of connections to ports that are open on every host. Its lower 16 bits are the number of the host that
 * has taken the connection, if not this one.
 */
export const MESH_PORT_FWMARK = 0x5a000000;
/** all values of `MESH_PORT_FWMARK` as value/mask, in the syntax of `ip` and `iptables` */
export const MESH_PORT_FWMARK_RANGE = '0x5a000000/0xffff0000';

export const quotedList = (names: readonly string[]): string => names.map((name) => `"${name}"`).join(', ');
