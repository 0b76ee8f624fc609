/**
 * Finds which firewall of this host drops packets, and the command that lets them pass. It ignores the chains
 * of iptables, since `base/system/accept-rules.ts` has added accept rules there. Those rules do not affect
 * other tables.
 */
import { VXLAN_DEVICE, WIREGUARD_DEVICE } from '../../base/system/link-names.ts';
import { isOurNftChain, type NftChain, readNftChains } from './ruleset.ts';

/** Packets that must pass, in the syntax of each firewall. */
export interface RequiredTraffic {
  hook: 'input' | 'forward';
  /** matches for nftables, one rule each */
  nft: readonly string[];
  /** arguments for `firewall-cmd --permanent`, one command each */
  firewalld: readonly string[];
}

const FIREWALLD = 'firewalld';
/** Matches the chains of iptables, to which the agent adds its own accept rules. */
const OF_IPTABLES = /^ip6? (?:filter|raw|mangle|nat|security) [A-Z]+$/;

/** Returns the commands that let the packets pass. Empty: no firewall was found that could be the cause. */
export async function firewallFixCommand(passage: RequiredTraffic): Promise<string> {
  const here = (await readNftChains().catch(() => []))
    .filter(
      (chain) => chain.hook === passage.hook && /^(?:ip|inet) /.test(chain.table) && !isOurNftChain(chain),
    )
    .map((chain) => ({ ...chain, name: `${chain.table} ${chain.name}` }))
    .filter(({ name }) => !OF_IPTABLES.test(name));
  if (here.some(({ name }) => name.startsWith(`inet ${FIREWALLD} `)))
    return [...passage.firewalld.map((words) => `--permanent ${words}`), '--reload']
      .map((words) => `firewall-cmd ${words}`)
      .join(' && ');
  // Chains that drop by their policy are the likeliest cause. Others may still drop by a rule, if they have
  // one.
  const dropping = here.filter(({ isDropping }) => isDropping);
  return (dropping.length > 0 ? dropping : here.filter(({ rules }) => rules.length > 0))
    .flatMap(({ name, rules }) =>
      passage.nft
        .map((match) => `${match} accept`)
        .filter((rule) => !rules.includes(rule))
        .map((rule) => `nft insert rule ${name} ${rule}`),
    )
    .join(' && ');
}

/**
 * Says what this host has if a firewall's rules name the plain tunnel but not WireGuard, or returns null.
 * Handshakes would then work, but the packets inside might be dropped (rule X11).
 */
export function firewallWithoutWireGuard(chains: readonly NftChain[]): string | null {
  const theirs = chains.filter((one) => !isOurNftChain(one) && !OF_IPTABLES.test(`${one.table} ${one.name}`));
  const tablesNaming = (device: string): string[] =>
    theirs.flatMap(({ table, rules }) => (rules.some((rule) => rule.includes(`"${device}"`)) ? table : []));
  const table = tablesNaming(VXLAN_DEVICE).find((one) => !tablesNaming(WIREGUARD_DEVICE).includes(one));
  if (table === undefined) return null;
  const fix =
    table === `inet ${FIREWALLD}`
      ? `run \`firewall-cmd --permanent --zone=docker --add-interface=${WIREGUARD_DEVICE} && firewall-cmd --reload\``
      : `add the same ones to the table ${table}`;
  return `firewall rules for ${VXLAN_DEVICE} but not for ${WIREGUARD_DEVICE}: ${fix}`;
}
