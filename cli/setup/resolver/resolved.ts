/**
 * systemd-resolved: asks the agent for names of the mesh. For other names it asks the agent and each link's
 * own servers, and takes the first answer, so that they resolve without the agent too.
 */

import { badRequest } from '../../base/failure.ts';
import type { Files } from './files.ts';
import { dropIn, type Resolver } from './resolver.ts';

const FILE = '/etc/systemd/resolved.conf.d/shoal.conf';
const MAIN = '/etc/systemd/resolved.conf';
const FOLDERS = ['/etc', '/run', '/usr/lib'].map((top) => `${top}/systemd/resolved.conf.d`);
const STUB = /^\s*nameserver\s+127\.0\.0\.5[34]\b/m;

/** file with the servers themselves, for hosts whose programs do not ask resolved */
const WITHOUT_STUB = '/run/systemd/resolve/resolv.conf';

/** files that contain the DNS servers of each network interface */
const LINKS: readonly [folder: string, servers: RegExp][] = [
  ['/run/systemd/netif/links', /^DNS=\S/m],
  ['/run/systemd/resolve/netif', /^SERVERS=\S/m],
];

/**
 * True if resolved uses only its fallback servers. It would drop them for the agent, which would then be its
 * only server.
 */
const isOnFallback = (files: Files): boolean =>
  files.list('/run/systemd/resolve') !== null &&
  settings(files, 'DNS').length === 0 &&
  !LINKS.some(([folder, servers]) =>
    files.list(folder)?.some((path) => servers.test(files.read(path) ?? '')),
  );

/** Lists the values of `key` in all configuration files except shoal's own, each with its file. */
const settings = (files: Files, key: string): { path: string; value: string }[] =>
  [MAIN, ...FOLDERS.flatMap((folder) => files.list(folder) ?? [])]
    .filter((path) => path !== FILE)
    .flatMap((path) =>
      [...(files.read(path) ?? '').matchAll(new RegExp(`^\\s*${key}\\s*=[ \\t]*(\\S.*)$`, 'gm'))].map(
        ([, value = '']) => ({ path, value: value.trim() }),
      ),
    );

export const resolved: Resolver = {
  name: 'systemd-resolved',
  isUsed: (files) =>
    files.target('/etc/resolv.conf').includes('/systemd/resolve/') ||
    STUB.test(files.read('/etc/resolv.conf') ?? ''),
  edit(files, agent) {
    if (agent && isOnFallback(files))
      throw badRequest(
        'no network interface has a DNS server, so systemd-resolved would ask only the agent: give an interface a DNS server first',
      );
    const lines = agent && [
      '[Resolve]',
      `DNS=${agent.port === 53 ? agent.address : `${agent.address}:${agent.port}`}`,
      `Domains=~${agent.domain}`,
    ];
    return dropIn(files, FILE, lines);
  },
  reload: ['systemctl', 'try-restart', 'systemd-resolved'],
  obstacles: (files, { domain, address, port }) => [
    ...(port !== 53 && files.target('/etc/resolv.conf') === WITHOUT_STUB
      ? [
          `programs read ${WITHOUT_STUB}, which cannot specify a port, but the agent listens on ${address}:${port}: link /etc/resolv.conf to stub-resolv.conf in the same folder instead`,
        ]
      : []),
    ...settings(files, 'DNS').map(
      ({ path, value }) =>
        `${path} has DNS=${value}, which systemd-resolved may ask for ${domain} instead of the agent: set that server on a network interface instead`,
    ),
    ...settings(files, 'DNSOverTLS')
      .filter(({ value }) => /^(yes|true|on|1)$/i.test(value))
      .map(
        ({ path }) => `${path} has DNSOverTLS=yes, which the agent does not support: set it to opportunistic`,
      ),
  ],
};
