/**
 * Finds which firewall of this host drops packets, and the command that lets them pass. It ignores the chains
 * of iptables, since `base/system/accept-rules.ts` has added accept rules there. Those rules do not affect
 * other tables.
 */
import { isOurNftChain, readNftChains } from './ruleset.ts';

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
