/**
 * Makes DNS look-ups wait while this agent restarts, for containers that have no other agent to ask
 * (rule N13). While no agent listens, the firewall drops the "port unreachable" replies, so the containers
 * retry. The new agent then delays their queries until it knows the names.
 */
import { NFT_TABLE } from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';
import { QUERY_HOLD_SECONDS } from './hold.ts';
import { LINK_LOCAL_DNS } from './link-local.ts';

/**
 * Returns the nftables rules for the containers with these addresses. The waiting time counts from the first
 * unanswered query, and the next agent resets it by loading empty sets.
 */
export const waitingDnsRules = (patient: readonly string[]): string =>
  `set patient { type ipv4_addr; ${patient.length > 0 ? `elements = { ${patient.join(', ')} };` : ''} }
  set missed { type ipv4_addr; size 1; flags dynamic; }
  set awaited { type ipv4_addr; size 1; flags dynamic, timeout; timeout ${QUERY_HOLD_SECONDS}s; }
  chain no_resolver {
    ip saddr != @missed add @awaited { ip saddr } add @missed { ip saddr }
    ip saddr @awaited drop
  }
  chain from_resolver {
    type filter hook output priority -10; policy accept;
    ip saddr ${LINK_LOCAL_DNS} ip daddr @patient icmp type destination-unreachable goto no_resolver
    ip saddr ${LINK_LOCAL_DNS} ip daddr @patient tcp flags rst tcp sequence 0 goto no_resolver
  }`;

/**
 * Reads the addresses of the containers whose look-ups wait, from the rules that the previous agent has left.
 */
export const readWaitingDnsClients = async (): Promise<string[]> =>
  (await execTool('nft', ['list', 'set', 'ip', NFT_TABLE, 'patient']).catch(() => '')).match(
    /\d+(\.\d+){3}/g,
  ) ?? [];
