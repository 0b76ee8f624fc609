/**
 * Runs DNS for containers on a network of its own, and reloads the firewall meanwhile. Prints how many rules
 * let containers in at first, after the reload and at the end, and what was logged.
 */
import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { LINK_LOCAL_DNS, removeLinkLocalDns } from '../../agent/drivers/dns/link-local.ts';
import { keepDnsFirewallOpen, openDns } from '../../agent/drivers/dns/local.ts';

const rules = (): number =>
  execFileSync('iptables', ['-S'], { encoding: 'utf8' }).split('shoal-names').length - 1;

const said: string[] = [];
const settings = { dns: [{ address: LINK_LOCAL_DNS, port: 53 }], domain: 'shoal.internal' };
const dns = await openDns(settings, { host: 'h1' }, (_level, text) => said.push(text));
const close = keepDnsFirewallOpen(dns, 50);
const opened = rules();
execFileSync('iptables', ['-F']);
const end = performance.now() + 60_000;
while (rules() < opened && performance.now() < end) await sleep(50);
const again = rules();
await close();
await removeLinkLocalDns();
const whileServed = rules();
await dns.close();
await removeLinkLocalDns();
process.stdout.write(JSON.stringify({ said, opened, again, whileServed, left: rules() }));
process.exit();
