import { decode } from '../../protocol/base/wire/codec.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import type { Agent, Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';

/** Hosts under watch, and agents that were checked already or ran before the watch began. */
const recall = remembering(() => ({ hosts: new WeakSet<Host>(), agents: new WeakSet<Agent>() }));

/** An agent that starts takes a higher incarnation than the last one on its disk. */
export const incarnationNewAtStart: Check = {
  name: 'each agent start takes a new incarnation',
  when: 'anytime',
  source: 'rule V15',
  look: (mesh, memory) => {
    const { hosts, agents } = recall(memory);
    for (const host of mesh.hosts) {
      if (!hosts.has(host) && host.agent) agents.add(host.agent);
      hosts.add(host);
    }
    return [];
  },
  wrote: (_mesh, memory, { host, state }) => {
    const { hosts, agents } = recall(memory);
    const isBegun = state.membership.startedAt > 0;
    if (!host.agent || !isBegun || !hosts.has(host) || agents.has(host.agent)) return [];
    agents.add(host.agent);
    const { incarnation } = state.membership;
    return incarnation > storedIncarnation(host)
      ? []
      : [`${host.name} goes on with incarnation ${incarnation} of its last life`];
  },
};

/**
 * Reads the incarnation on disk. Until the agent has stored its first batch, that is the one of its last run.
 */
function storedIncarnation(host: Host): number {
  const row = host.disk.rows.get(`host/${host.id}/self/${host.id}`);
  return row ? RECORD_KINDS.host.parse(decode(row.body), '').incarnation : Number.NEGATIVE_INFINITY;
}
