/** Reads the kernel's entries for the overlay network, in the syntax of the commands that create them. */
import { z } from 'zod';
import { IP_ROUTE_PROTO, VXLAN_DEVICE } from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';

export interface TunnelState {
  /** null: there is no tunnel */
  tunnel: { alias: string; isUp: boolean } | null;
  neighbours: string[];
  routes: string[];
}

/** `ip` lists every device, without details, until the kernel has loaded the requested kind. */
const tunnels = z.array(
  z.object({
    ifname: z.string().optional(),
    ifalias: z.string().optional(),
    flags: z.array(z.string()).default([]),
  }),
);
const neighbours = z.array(z.object({ dst: z.string(), dev: z.string(), lladdr: z.string().optional() }));
const forwarding = z.array(z.object({ mac: z.string(), dst: z.string().optional() }));
const routes = z.array(
  z.object({
    dst: z.string(),
    gateway: z.string().optional(),
    dev: z.string().optional(),
    prefsrc: z.string().optional(),
    flags: z.array(z.string()).optional(),
    metrics: z.array(z.object({ mtu: z.number().optional() })).optional(),
  }),
);

/** One process answers all questions, since they are asked every few seconds. */
const QUESTIONS = `link show type vxlan
neigh show nud permanent
route show proto ${IP_ROUTE_PROTO}
`;

export async function readTunnelState(): Promise<TunnelState> {
  const answers = (await execTool('ip', ['-json', '-4', '-batch', '-'], QUESTIONS)).trim().split('\n');
  const [links, neighs, ways] = answers.map((line): unknown => JSON.parse(line));
  const tunnel = tunnels.parse(links).find(({ ifname }) => ifname === VXLAN_DEVICE);
  return {
    tunnel: tunnel ? { alias: tunnel.ifalias ?? '', isUp: tunnel.flags.includes('UP') } : null,
    neighbours: neighbours
      .parse(neighs)
      .filter(({ dev }) => dev === VXLAN_DEVICE)
      .map(({ dst, lladdr }) => `${dst} lladdr ${lladdr}`),
    routes: routes.parse(ways).map(routeText),
  };
}

function routeText({ dst, gateway, dev, prefsrc, flags, metrics }: z.infer<typeof routes>[number]) {
  if (gateway === undefined) return `${dst} dev ${dev}`;
  const onlink = flags?.includes('onlink') ? ' onlink' : '';
  return `${dst} via ${gateway} dev ${dev}${onlink} src ${prefsrc} mtu ${metrics?.[0]?.mtu}`;
}

/** Reads the forwarding entries of the tunnel, which must exist. */
export async function readTunnelFdb(): Promise<string[]> {
  const text = await execTool('bridge', ['-json', 'fdb', 'show', 'dev', VXLAN_DEVICE]);
  return forwarding.parse(JSON.parse(text)).map(({ mac, dst }) => `${mac} dst ${dst}`);
}
