import type { ClaimWork } from '../../protocol/auction/claims/work.ts';
import { isKeptForRollback } from '../../protocol/auction/slots/rollout-rows.ts';
import type { State } from '../../protocol/base/state.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';
import { lacksLease } from './truth.ts';

/** No command, row or container waits for anything any more. */
export const nothingPending: Check = {
  name: 'no work is left to do',
  when: 'eventually',
  source: 'rule P10',
  look: (mesh) =>
    alive(mesh).flatMap((host) => pendingOf(mesh, stateOf(host)).map((what) => `${host.name}: ${what}`)),
};

/**
 * Lists new containers that use the volumes of old containers. Their update is complete once they have been
 * healthy for a while.
 */
const unsettled = (state: State): ClaimWork[] =>
  [...state.local.work.values()].filter(
    ({ slot, phase, dueAt }) =>
      phase === 'up' &&
      Number.isFinite(dueAt) &&
      entriesOf(state.table, 'claim', slot).some(isKeptForRollback),
  );

function pendingOf(mesh: Mesh, state: State): string[] {
  const works = [...state.local.work.values()].filter(
    ({ phase, slot }) => phase !== 'up' && !(phase === 'clearing' && lacksLease(mesh, state, slot)),
  );
  return [
    ...works.map((work) => `${work.slot} is ${work.phase}`),
    ...unsettled(state).map(({ slot }) => `${slot} may still return to its old version`),
    ...[...state.local.ending.keys()].map((name) => `${name} is ending`),
    ...[...state.commands.pending.keys()].map((request) => `command ${request} waits for its answer`),
    ...[...state.gossip.outbox.keys()].map((key) => `${key} waits to be flooded`),
    ...[...state.gossip.orphans.keys()].map((key) => `${key} waits for its origin's certificate`),
  ];
}
