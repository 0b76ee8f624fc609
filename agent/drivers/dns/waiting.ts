/**
 * Lets the look-ups of containers that have no other agent to ask wait through a restart of this one (rule N13). While no agent listens, the
 * firewall hides that from them, so they ask again. Then the new agent holds their questions until it knows the names.
 */
import { TABLE } from '../../base/system/link-names.ts';
import { run } from '../../base/system/tools.ts';
import { WAIT_S } from './hold.ts';
import { LINK_LOCAL } from './link-local.ts';

/** Makes rules for the firewall's table. The time counts from the first question without an answer, and the next agent loads the sets empty. */
export const waitingLookupsOf = (patient: readonly string[]): string =>
  `set patient { type ipv4_addr; ${patient.length > 0 ? `elements = { ${patient.join(', ')} };` : ''} }
  set missed { type ipv4_addr; size 1; flags dynamic; }
  set awaited { type ipv4_addr; size 1; flags dynamic, timeout; timeout ${WAIT_S}s; }
  chain no_resolver {
    ip saddr != @missed add @awaited { ip saddr } add @missed { ip saddr }
    ip saddr @awaited drop
  }
  chain from_resolver {
    type filter hook output priority -10; policy accept;
    ip saddr ${LINK_LOCAL} ip daddr @patient icmp type destination-unreachable goto no_resolver
    ip saddr ${LINK_LOCAL} ip daddr @patient tcp flags rst tcp sequence 0 goto no_resolver
  }`;

/** Reads these containers from the rules that the agent before this one has left. */
export const readPatient = async (): Promise<string[]> =>
  (await run('nft', ['list', 'set', 'ip', TABLE, 'patient']).catch(() => '')).match(/\d+(\.\d+){3}/g) ?? [];
