import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { observesHost } from '../../protocol/membership/verdict/accuse.ts';
import { hostAddressOf, hostName, hostState } from '../../protocol/membership/verdict/view.ts';
import { bodyByOrigin, entriesOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import { stateOf } from '../mesh/mesh.ts';
import { type Check, remembering } from './check.ts';

/**
 * By host, the peers that it probed while it was not isolated. When its accusation leaves, more links may be
 * silent, or the peer may have moved.
 */
const recall = remembering(() => new Map<Host, Set<HostId>>());

/** The time at which each host last heard that another one was removed. */
const recallRemoval = remembering(() => new Map<Host, Millis>());
const REMOVAL_MS = 2_000;

/**
 * A host with mostly silent links waits for the time of a lone verdict before it accuses other hosts, since
 * it is probably cut off itself.
 */
export const isolatedWaits: Check = {
  name: 'an isolated host waits before it accuses others',
  when: 'anytime',
  source: 'rule V1',
  look: () => [],
  probed: (_mesh, memory, { host, address, port }) => {
    const asked = recall(memory).get(host) ?? new Set<HostId>();
    recall(memory).set(host, asked);
    if (!host.agent) return asked.clear();
    const state = stateOf(host);
    for (const other of state.membership.peers.keys()) {
      const at = hostAddressOf(state, other);
      if (at?.address !== address || at.port !== port) continue;
      if (isIsolated(state)) asked.delete(other);
      else asked.add(other);
    }
  },
  wrote: ({ world }, memory, { host, rows }) => {
    if (rows.some(({ kind, group }) => kind === 'node' && group === 'removed'))
      recallRemoval(memory).set(host, world.now);
    return [];
  },
  // Accusations are never stored, so check them when they are sent.
  sent: ({ world }, memory, { from, message }) => {
    if (message.type !== 'rows' || message.how !== 'flood' || !from.agent) return [];
    // A removal leaves fewer links, so the share of silent ones may jump for a moment.
    if (world.now - (recallRemoval(memory).get(from) ?? Number.NEGATIVE_INFINITY) < REMOVAL_MS) return [];
    const state = stateOf(from);
    const { loneVerdictMs, confirmMs } = state.config.tunables;
    return message.rows
      .filter(({ kind, origin }) => kind === 'alert' && origin === from.id)
      .flatMap((row) => {
        const said = bodyByOrigin(state.table, 'alert', row.id, row.group, from.id);
        if (said?.says !== 'unreachable' || said.silentMs >= loneVerdictMs - confirmMs) return [];
        // A host that accepts other hosts' accusation replaces its objection, whatever it hears itself.
        const isSaidByOthers = entriesOf(state.table, 'alert', row.id).some(
          (other) => other.row.origin !== from.id && other.body.says === 'unreachable',
        );
        // After a new epoch a host repeats its older accusations, also of hosts that have left.
        const accusedAt = state.membership.peers.get(row.id)?.accusedAt ?? state.now;
        const isRepeated = accusedAt < state.now || ['failed', 'left'].includes(hostState(state, row.id));
        if (isSaidByOthers || isRepeated) return [];
        return isIsolated(state) && !recall(memory).get(from)?.has(row.id)
          ? [`${from.name} accuses ${hostName(state, row.id)} after ${said.silentMs} ms`]
          : [];
      });
  },
};

function isIsolated(state: State): boolean {
  const watched = [...state.membership.peers].filter(
    ([id]) => !['failed', 'left'].includes(hostState(state, id)) && observesHost(state, id),
  );
  return watched.filter(([, peer]) => peer.silentMs > 0).length * 2 > watched.length;
}
