/** Finds a new `external` network whose name is near to that of another one, since a mistyped name would simply be created. */

import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { nearest } from '../../base/text/nearest.ts';
import { attachmentsOf } from '../../model/services/attachments.ts';
import { meshNetworksOf, swarmNetworks } from '../../views/swarm/networks.ts';
import type { Change, Fault } from './change.ts';

const usedBy = ({ services, facts }: Change): string[] =>
  (facts?.project?.externalNetworks ?? []).filter((name) =>
    services.some(({ spec }) => attachmentsOf(spec).some(({ network }) => network === name)),
  );

export const newExternalNetworks = (state: State, change: Change): string[] =>
  usedBy(change).filter((name) => !swarmNetworks(state).some(({ Name }) => Name === name));

/** Lists the networks of other stacks, and those without services, which an operator has made. */
function networksOfOthers(state: State, { stack }: Change): string[] {
  return swarmNetworks(state).flatMap(({ Name }) => {
    const users = [...state.services.values()].filter((one) => meshNetworksOf(one).includes(Name));
    return users.length === 0 || users.some((one) => one.stack !== stack) ? Name : [];
  });
}

export function externalNetworks(state: State, change: Change): Fault[] {
  return newExternalNetworks(state, change).flatMap((name) => {
    const unused = networksOfOthers(state, change).filter((one) => !usedBy(change).includes(one));
    const near = nearest(name, unused);
    if (!near) return [];
    const fix = `For a new network, write \`name: ${name}\` in place of \`external\``;
    return failure(
      'BAD_REQUEST',
      `no other stack has the external network ${name}; did you mean ${near}? ${fix}`,
    );
  });
}
