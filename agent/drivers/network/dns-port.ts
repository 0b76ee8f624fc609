/**
 * Shares port 53 between the agent's DNS server and a service that publishes it (rule E1). The agent keeps
 * its own addresses, and the service gets all others.
 */
import { addressInBlock, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { type PortProtocol, type PortSocket, socketsAt } from '../../base/system/port-holder.ts';
import { LINK_LOCAL_DNS, LOOPBACK_DNS } from '../dns/link-local.ts';

export const DNS_PORT = 53;
const CONSTANT_ADDRESSES = [LINK_LOCAL_DNS, LOOPBACK_DNS];

const isOfMeshDns = ({ address = '', isOwn }: PortSocket): boolean =>
  CONSTANT_ADDRESSES.includes(address) || (isOwn && address !== '0.0.0.0');

/** True for a socket whose queries a published port would take away. */
export const blocksDnsPort = (socket: PortSocket): boolean =>
  socket.address !== undefined && !isOfMeshDns(socket);

/** A socket on all addresses would keep the DNS server from opening its own, so this binds nothing. */
export const isDnsPortFree = async (protocol: PortProtocol): Promise<boolean> =>
  !(await socketsAt(protocol, DNS_PORT)).some(blocksDnsPort);

/** Always includes the gateway of `block`, where the DNS server listens only after the rules are made. */
export async function meshDnsAddresses(block: IpBlock): Promise<string[]> {
  const own = (await socketsAt('udp', DNS_PORT)).filter(isOfMeshDns).flatMap(({ address }) => address ?? []);
  return [...new Set([...CONSTANT_ADDRESSES, addressInBlock(block, 1), ...own.sort()])];
}
