/**
 * Reads the devices that the fast path joins: the tunnel, the bridge of this host's block, and the links of
 * its containers.
 */
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { addressInBlock, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { FIREWALL_CHECK_VETH_PREFIX, OVERLAY_DEVICES, VXLAN_DEVICE } from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';

export interface FastPathDevices {
  bridge: string;
  /** hardware address of the bridge */
  mac: string;
  /** largest packet of its containers */
  mtu: number;
  /** the kernel's numbers of bridge and tunnel; rules keep these, and miss a new device of the same name */
  indexes: number[];
  /** the host's end of each container's link */
  links: string[];
}

const devices = z.array(
  z.object({
    ifindex: z.number(),
    ifname: z.string(),
    address: z.string().default(''),
    mtu: z.number(),
    master: z.string().optional(),
    addr_info: z.array(z.object({ local: z.string().optional() })).default([]),
  }),
);

/** Null: the bridge or the tunnel is missing. */
export async function readFastPathDevices(block: IpBlock): Promise<FastPathDevices | null> {
  const all = devices.parse(JSON.parse(await execTool('ip', ['-json', 'address', 'show'])));
  const ours = all.filter(({ ifname }) => OVERLAY_DEVICES.includes(ifname));
  const tunnel = ours.find(({ ifname }) => ifname === VXLAN_DEVICE);
  const bridge = ours.find(({ addr_info }) =>
    addr_info.some(({ local }) => local === addressInBlock(block, 1)),
  );
  if (!tunnel || !bridge) return null;
  const links = all.filter(({ master, ifname }) => master === bridge.ifname && isOfContainer(ifname));
  return {
    bridge: bridge.ifname,
    mac: bridge.address,
    mtu: bridge.mtu,
    indexes: [bridge.ifindex, tunnel.ifindex],
    links: links.map(({ ifname }) => ifname),
  };
}

const isOfContainer = (device: string): boolean =>
  /^veth\w+$/.test(device) && !device.startsWith(FIREWALL_CHECK_VETH_PREFIX);

/** Lists the links of containers on any bridge, without starting a process. */
export const listContainerVeths = (): string[] =>
  (readFileSync('/proc/net/dev', 'utf8').match(/\S+(?=:)/g) ?? []).filter(isOfContainer);
