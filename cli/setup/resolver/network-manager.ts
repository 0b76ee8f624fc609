/** NetworkManager's own dnsmasq (setting `dns=dnsmasq`): asks the agent for names of the mesh only. */
import type { Files } from './files.ts';
import { dropIn, type Resolver } from './resolver.ts';

const FILE = '/etc/NetworkManager/dnsmasq.d/shoal.conf';
const MAIN = '/etc/NetworkManager/NetworkManager.conf';
const FOLDERS = ['/usr/lib', '/run', '/etc'].map((top) => `${top}/NetworkManager/conf.d`);
/** addresses at which its dnsmasq listens; older Ubuntu uses the second */
const OWN = /^\s*nameserver\s+127\.0\.[01]\.1\b/m;

const hasDnsmasqSetting = (files: Files): boolean =>
  [MAIN, ...FOLDERS.flatMap((folder) => files.list(folder) ?? [])].some((path) =>
    /^\s*dns\s*=\s*dnsmasq\b/m.test(files.read(path) ?? ''),
  );

export const networkManager: Resolver = {
  name: "NetworkManager's dnsmasq",
  isUsed: (files) => OWN.test(files.read('/etc/resolv.conf') ?? '') && hasDnsmasqSetting(files),
  edit: (files, agent) =>
    dropIn(
      files,
      FILE,
      agent && [
        `server=/${agent.domain}/${agent.address}${agent.port === 53 ? '' : `#${agent.port}`}`,
        // dnsmasq may be set to drop answers with private addresses.
        `rebind-domain-ok=/${agent.domain}/`,
      ],
    ),
  reload: ['nmcli', 'general', 'reload', 'dns-full'],
  obstacles: () => [],
};
