/**
 * The DNS server's address for containers. It is the same on every host and for every bridge, as with
 * Kubernetes' NodeLocal DNSCache, and belongs to the loopback device.
 */
import { CONNREFUSED, Resolver, TIMEOUT } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { dnsAcceptRules, syncAcceptRules } from '../../base/system/accept-rules.ts';
import { errorText } from '../../base/system/error-text.ts';
import { execTool } from '../../base/system/tools.ts';

export const LINK_LOCAL_DNS = '169.254.20.10';

/**
 * The address for this host's own programs. It always exists, so without an agent a question is refused at
 * once and the next resolver is asked.
 */
export const LOOPBACK_DNS = '127.0.20.10';

/** comment that marks our firewall rules for DNS queries from containers */
const MARK = 'shoal-names';

const isPresent = (): boolean =>
  Object.values(networkInterfaces())
    .flat()
    .some((entry) => entry?.address === LINK_LOCAL_DNS);

/** Adds the address if it is missing. Returns null, or one line with the reason of the failure. */
export async function ensureLinkLocalDns(): Promise<string | null> {
  if (isPresent()) return null;
  try {
    await execTool('ip', ['address', 'replace', `${LINK_LOCAL_DNS}/32`, 'dev', 'lo']);
    return null;
  } catch (error) {
    return `cannot add ${LINK_LOCAL_DNS} to the loopback device: ${errorText(error)} (containers then cannot resolve mesh names; run as root with iproute2 installed)`;
  }
}

/**
 * Adds firewall rules that allow DNS queries from containers. Otherwise a default-deny firewall would block
 * all their lookups, also of internet names.
 */
export async function allowDnsInFirewall(): Promise<void> {
  if (isPresent()) await syncAcceptRules(MARK, dnsAcceptRules(LINK_LOCAL_DNS), false);
}

/** Matches a socket on port 53 of the link-local address in /proc/net/udp, on x64 or arm64. */
const SERVED = /^ *\d+: 0A14FEA9:0035 /m;

/** True if an agent listens on the link-local address, perhaps another agent of this machine. */
const isServed = async (): Promise<boolean> =>
  SERVED.test(await readFile('/proc/net/udp', 'utf8').catch(() => ''));

/** The agent answers for this name itself, without asking another resolver. */
const NO_SUCH_NAME = 'doctor.invalid';

/** Asks for a name as a task on the host's network does. Returns one line if no answer comes. */
export async function checkHostNetworkDns(): Promise<string[]> {
  if (!isPresent() || !(await isServed())) return [];
  const resolver = new Resolver({ timeout: 1_000, tries: 2 });
  resolver.setServers([LINK_LOCAL_DNS]);
  const outcome = await resolver.resolve4(NO_SUCH_NAME).catch(({ code }: NodeJS.ErrnoException) => code);
  if (outcome !== CONNREFUSED && outcome !== TIMEOUT) return [];
  return [
    `tasks with \`network_mode: host\` cannot resolve names, because ${LINK_LOCAL_DNS}:53 does not answer on the host's own network: ` +
      `allow packets to ${LINK_LOCAL_DNS} on the device lo in the firewall's output and input chains`,
  ];
}

/** Removes the address and its firewall rules unless an agent still answers there. Never rejects. */
export async function removeLinkLocalDns(): Promise<void> {
  if (!isPresent() || (await isServed())) return;
  await syncAcceptRules(MARK, []).catch(() => undefined);
  await execTool('ip', ['address', 'delete', `${LINK_LOCAL_DNS}/32`, 'dev', 'lo']).catch(() => undefined);
}
