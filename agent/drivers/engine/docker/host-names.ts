/**
 * Docker's resolver answers with the hostname of every container on the network, even of other stacks, and no
 * setting turns that off. So each new container gets links for the names that the mesh knows
 * (`protocol/network/dns/reserved-names.ts`); Docker's resolver forwards linked names to the mesh's DNS.
 * Links cannot be added later. So before a container with a new hostname starts, the running containers get
 * firewall rules that redirect queries for that name to the mesh's DNS.
 */

import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import { MESH_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { encodeName, lowerCase } from '../../../../protocol/network/dns/name.ts';
import { semaphore } from '../../../base/semaphore.ts';
import { execTool } from '../../../base/system/tools.ts';
import { settledWithin } from '../../../base/waiting.ts';
import type { DockerApi } from './connection.ts';
import { DUMMY_LINK_TARGET } from './create.ts';

const CALL_MS = 5_000;
/** A container's start waits at most this long for the rules in the running containers. */
const TIMEOUT_MS = 5_000;
/** Most `nsenter` processes at once. One start may need a process for every container of the host. */
const AT_ONCE = 4;
/**
 * Most pairs of container and name that are remembered. At the limit the cache is cleared, and the rules are
 * set again.
 */
const MAX_KNOWN = 10_000;

/** The fields that are read here. */
interface Running {
  NetworkSettings: { SandboxKey: string; Networks: Record<string, { Links?: string[] | null }> };
}

/**
 * Sets the rules for the host name of a container that is about to start. Resolves when they are set, or when
 * that takes too long.
 */
export type RedirectHostname = (plan: ContainerPlan) => Promise<void>;

/** Each container gets the rules for a name once, however often the container with that name is replaced. */
export function createHostnameRedirector(connection: DockerApi): RedirectHostname {
  const known = new Set<string>();
  const places = semaphore(AT_ONCE, CALL_MS);

  async function lead(id: string, name: string, network: string, rules: string): Promise<void> {
    const { SandboxKey: namespace, Networks } = await networksOf(connection, id);
    const key = `${namespace} ${name}`;
    const isLinked = Networks[network]?.Links?.includes(`${DUMMY_LINK_TARGET}:${name}`);
    if (isLinked || namespace === '' || known.has(key)) return;
    await load(namespace, rules);
    if (known.size >= MAX_KNOWN) known.clear();
    known.add(key);
  }

  async function leadAll(name: string, network: string, rules: string): Promise<void> {
    const filters = JSON.stringify({ network: [network], status: ['running'], label: [MESH_ID_LABEL] });
    const running = await connection.call<{ Id: string }[]>('list containers', CALL_MS, (docker) =>
      docker.listContainers({ filters }),
    );
    await Promise.allSettled(running.map(({ Id }) => places.run(() => lead(Id, name, network, rules))));
  }

  return async ({ options: { Hostname }, attach, dns: [resolver] }) => {
    if (!Hostname || !attach || resolver === undefined) return;
    const name = lowerCase(Hostname);
    const rules = hostnameRedirectRules(name, resolver);
    if (rules !== undefined) await settledWithin(leadAll(name, attach.network, rules), TIMEOUT_MS);
  };
}

/**
 * Restores the rules of a restarted container, which has lost them. It needs them for all hostnames that are
 * newer than its links.
 */
export async function redirectNewerHostnames(
  connection: DockerApi,
  plan: ContainerPlan,
  id: string,
): Promise<void> {
  const { attach, dns } = plan;
  const [resolver] = dns;
  if (!attach || resolver === undefined) return;
  const lead = async (): Promise<void> => {
    const { SandboxKey: namespace, Networks } = await networksOf(connection, id);
    const links = new Set(Networks[attach.network]?.Links);
    const later = (attach.leftNames ?? []).filter((name) => !links.has(`${DUMMY_LINK_TARGET}:${name}`));
    if (later.length > 0 && namespace !== '')
      await load(namespace, dnsRedirectRules('shoal_later', later, resolver));
  };
  await settledWithin(lead(), TIMEOUT_MS);
}

async function networksOf(connection: DockerApi, id: string): Promise<Running['NetworkSettings']> {
  const found = await connection.call<Running>('show a container', CALL_MS, (docker) =>
    docker.getContainer(id).inspect(),
  );
  return found.NetworkSettings;
}

/** Enters the namespace by its path, since an agent in a container sees other pids. */
const load = (namespace: string, rules: string) =>
  execTool('nsenter', [`--net=${namespace}`, 'sh', '-c', LOAD_DNS_REDIRECT_COMMAND], rules);

/**
 * Loads nftables rules from stdin and sets `route_localnet`. Without that setting the kernel would not
 * deliver the answers to a socket on the loopback device.
 */
export const LOAD_DNS_REDIRECT_COMMAND = 'nft -f - && echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet';

/** Position of the question's name in a UDP packet. nftables compares at most 16 bytes at once. */
const NAME_AT = 8 + 12;
const COMPARED_BYTES = 16;

/**
 * Returns the nftables rules for a name. Undefined if the text is not a DNS name, since no query can contain
 * it.
 */
export const hostnameRedirectRules = (name: string, resolver: string): string | undefined =>
  encodeName(name) &&
  dnsRedirectRules(`shoal_${Buffer.from(name, 'latin1').toString('hex')}`, [name], resolver);

function matchOf(wire: Uint8Array): string {
  const matches: string[] = [];
  for (let at = 0; at < wire.length; at += COMPARED_BYTES) {
    const part = Buffer.from(wire.subarray(at, at + COMPARED_BYTES));
    matches.push(`@th,${8 * (NAME_AT + at)},${8 * part.length} 0x${part.toString('hex')}`);
  }
  return matches.join(' ');
}

/**
 * Returns an nftables table that sends a container's queries for these names to `resolver` instead of
 * Docker's resolver.
 */
export function dnsRedirectRules(tableName: string, names: readonly string[], resolver: string): string {
  const rules = names
    .map(encodeName)
    .flatMap((wire) => (wire ? `ip daddr 127.0.0.11 udp dport 53 ${matchOf(wire)} dnat to ${resolver}` : []));
  const table = `table ip ${tableName}`;
  return `${table}
delete ${table}
${table} {
  chain asking {
    type nat hook output priority -150;
    ${rules.join('\n    ')}
  }
  chain leaving {
    type nat hook postrouting priority 90;
    ip saddr 127.0.0.0/8 ip daddr ${resolver} masquerade
  }
  chain arriving {
    type filter hook prerouting priority -300;
    iif != lo ip daddr 127.0.0.0/8 drop
  }
}
`;
}
