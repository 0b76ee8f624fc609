/** Finds the Docker bridge of this host's containers, and the host's address there. */
import { ipv4Bytes, parseIpv4 } from '../../../protocol/base/addresses/subnet.ts';
import { BRIDGES } from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';

export interface BridgeAddress {
  device: string;
  address: string;
  /** length of its prefix */
  bits: number;
}

/** The mesh's containers are on the overlay network if there is one, else on Docker's own bridge. */
const DEVICES = [...BRIDGES, 'docker0'];

/**
 * Null: this host has none of these bridges. This asks `ip`, since Node does not list bridges without
 * containers.
 */
export async function findBridgeAddress(): Promise<BridgeAddress | null> {
  const listed = await execTool('ip', ['-o', '-4', 'address', 'show']);
  for (const device of DEVICES) {
    const found = new RegExp(`^\\d+: ${device} +inet ([\\d.]+)/(\\d+)`, 'm').exec(listed);
    if (found) return { device, address: found[1] ?? '', bits: Number(found[2]) };
  }
  return null;
}

/**
 * Returns the last address of the subnet, with its prefix. Docker and the mesh hand out addresses from the
 * first one on.
 */
export function lastAddressOfSubnet({ address, bits }: BridgeAddress): string {
  const broadcast = ((parseIpv4(address) ?? 0) | (2 ** (32 - bits) - 1)) >>> 0;
  return `${ipv4Bytes(broadcast - 1).join('.')}/${bits}`;
}
