/** Reads the kernel's entries for the overlay network, in the syntax of the commands that create them. */
import { z } from 'zod';
import { ROUTE_PROTOCOL, TUNNEL } from '../../base/system/link-names.ts';
import { run } from '../../base/system/tools.ts';

export interface LinkState {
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
route show proto ${ROUTE_PROTOCOL}
`;

export async function readLinkState(): Promise<LinkState> {
  const answers = (await run('ip', ['-json', '-4', '-batch', '-'], QUESTIONS)).trim().split('\n');
  const [links, neighs, ways] = answers.map((line): unknown => JSON.parse(line));
  const tunnel = tunnels.parse(links).find(({ ifname }) => ifname === TUNNEL);
  return {
    tunnel: tunnel ? { alias: tunnel.ifalias ?? '', isUp: tunnel.flags.includes('UP') } : null,
    neighbours: neighbours
      .parse(neighs)
      .filter(({ dev }) => dev === TUNNEL)
      .map(({ dst, lladdr }) => `${dst} lladdr ${lladdr}`),
    routes: routes.parse(ways).map(routeText),
  };
}

function routeText({ dst, gateway, dev, prefsrc, flags, metrics }: z.infer<typeof routes>[number]) {
  const onlink = flags?.includes('onlink') ? ' onlink' : '';
  return `${dst} via ${gateway} dev ${dev}${onlink} src ${prefsrc} mtu ${metrics?.[0]?.mtu}`;
}

/** Reads the forwarding entries of the tunnel, which must exist. */
export async function readForwarding(): Promise<string[]> {
  const text = await run('bridge', ['-json', 'fdb', 'show', 'dev', TUNNEL]);
  return forwarding.parse(JSON.parse(text)).map(({ mac, dst }) => `${mac} dst ${dst}`);
}
