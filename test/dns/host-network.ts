/**
 * Runs DNS on a network of its own, whose firewall rejects link-local addresses as Oracle Cloud's images do.
 * Prints what a program on the host's network and `shoal doctor` find at the start, after a reload of the
 * firewall, and after the repair.
 */
import { execFileSync } from 'node:child_process';
import { allowDnsInFirewall, LINK_LOCAL_DNS } from '../../agent/drivers/dns/link-local.ts';
import { openDns } from '../../agent/drivers/dns/local.ts';
import { probeTcp } from '../../agent/drivers/mesh/probe.ts';
import { openNetworkCheckup } from '../../agent/drivers/network/checkup.ts';

const RULES = `*filter
:InstanceServices - [0:0]
-A OUTPUT -d 169.254.0.0/16 -j InstanceServices
-A InstanceServices -d 169.254.0.0/16 -p udp -j REJECT
-A InstanceServices -d 169.254.0.0/16 -p tcp -j REJECT
COMMIT
`;
const loadFirewall = () => execFileSync('iptables-restore', { input: RULES });
const withoutDocker = {
  known: () => [],
  look: async () => [],
  chainsFault: async () => null,
  close: async () => {},
};

const look = async () => ({
  faults: (await openNetworkCheckup(null, withoutDocker)).faults,
  isTcpOpen: (await probeTcp(LINK_LOCAL_DNS, 53, 2_000)) === 'open',
});

loadFirewall();
await openDns(
  { dns: [{ address: LINK_LOCAL_DNS, port: 53 }], domain: 'shoal.internal' },
  { host: 'h1' },
  () => {},
);
const started = await look();
loadFirewall();
const reloaded = await look();
await allowDnsInFirewall();
process.stdout.write(JSON.stringify({ started, reloaded, repaired: await look() }));
process.exit();
