/**
 * Counts rare states of a mesh each virtual second (see counters.ts). It draws no random number and changes
 * nothing.
 */

import { claimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { isKindName } from '../../protocol/rows/records/index.ts';
import { entriesOf, rowIds } from '../../protocol/rows/records/table.ts';
import { running } from '../engine/engine.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { after } from '../world/world.ts';
import { countRare } from './counters.ts';

const LOOK_EVERY_MS = 1_000;

export function watchRare(mesh: Mesh): void {
  const looks = [
    { name: 'duplicate container healed', count: copies, before: new Map<string, number>() },
    { name: 'duplicate claim healed', count: holders, before: new Map<string, number>() },
  ];
  let digest = -1;
  const look = (): void => {
    after(mesh.world, LOOK_EVERY_MS, look);
    // No host has sent or stored anything since the last look.
    if (mesh.world.digest === digest) return;
    digest = mesh.world.digest;
    for (const counted of looks) {
      const now = counted.count(mesh);
      for (const [claim, count] of counted.before)
        if (count > 1 && now.get(claim) === 1) countRare(mesh.world, counted.name);
      counted.before = now;
    }
    for (const host of alive(mesh)) for (const name of statesIn(stateOf(host))) countRare(mesh.world, name);
  };
  look();
}

/** By claim, the number of running containers. */
function copies(mesh: Mesh): Map<string, number> {
  const counts = new Map<string, number>();
  for (const host of mesh.hosts)
    for (const { claim } of running(host.engine)) counts.set(claim, (counts.get(claim) ?? 0) + 1);
  return counts;
}

/**
 * By slot and generation, the number of hosts that claim to run it, as the first host sees them. Masked hosts
 * do not count.
 */
function holders(mesh: Mesh): Map<string, number> {
  const counts = new Map<string, number>();
  const [host] = alive(mesh);
  if (!host) return counts;
  const state = stateOf(host);
  for (const slot of rowIds(state.table, 'claim'))
    for (const { row, body } of entriesOf(state.table, 'claim', slot)) {
      if (body.run < CLAIM_PHASE.started || hostState(state, row.origin) !== 'alive') continue;
      const claim = claimId(slot, row.group);
      counts.set(claim, (counts.get(claim) ?? 0) + 1);
    }
  return counts;
}

function statesIn(state: State): string[] {
  const peers = [...state.membership.peers.values()];
  const failing = peers.filter((peer) => peer.state === 'failed' && state.now < peer.opensAt).length;
  const found = {
    'mass grace': failing * 2 > knownHosts(state).length,
    'endpoint found dead': peers.some((p) => [...p.endpoints.values()].some((e) => e.deadSince !== null)),
    'host suspected': peers.some((peer) => peer.state === 'suspect'),
    'agent seen down': peers.some((peer) => peer.state === 'agent-down'),
    'main loop seen stalled': peers.some((peer) => peer.state === 'stalled'),
    'rows repaired': state.gossip.counters.repaired > 0,
    'unknown kind held': [...state.table.kinds.keys()].some((kind) => !isKindName(kind)),
  };
  return Object.entries(found).flatMap(([name, is]) => (is ? [name] : []));
}
