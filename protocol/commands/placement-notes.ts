/**
 * Returns warnings for a deploy: no host meets a service's constraints, its update cannot be
 * `start-first`, engines leave out one of its options, or its ports answer no IPv6 clients.
 */
import type { ServiceSpec } from '../contract/spec.ts';
import { knownHosts, liveHosts } from '../membership/view.ts';
import { bareCandidate } from '../placement/candidates.ts';
import { unmetConstraint, unmetEverywhere } from '../placement/constraints/expression.ts';
import type { State } from '../state.ts';
import { isExclusive } from '../volumes/replacement.ts';
import { droppedOptionNotes } from './dropped-options.ts';
import { ipv6Notes } from './ports.ts';

export const placementNotes = (state: State, spec: ServiceSpec): string[] => [
  ...constraintNotes(state, spec),
  ...orderNotes(spec),
  ...droppedOptionNotes(state, spec),
  ...ipv6Notes(state, spec),
];

function constraintNotes(state: State, { Name, TaskTemplate }: ServiceSpec): string[] {
  const constraints = TaskTemplate.Placement?.Constraints ?? [];
  const hosts = liveHosts(state).map((host) => bareCandidate(state, host));
  const [first] = hosts;
  if (!first || hosts.some((host) => unmetConstraint(host, constraints) === null)) return [];
  const single = constraints.find((one) => hosts.every((host) => unmetConstraint(host, [one]) !== null));
  const reason = single === undefined ? null : unmetConstraint(first, [single]);
  const isAll = hosts.length === knownHosts(state).length;
  const why = reason === null ? undefined : unmetEverywhere({ constraints }, reason, isAll);
  return [`${Name}: ${why ?? 'no host meets all its constraints'}, so its tasks wait`];
}

const orderNotes = (spec: ServiceSpec): string[] =>
  spec.UpdateConfig?.Order === 'start-first' && isExclusive({ spec })
    ? [
        `${spec.Name}: old tasks end before new ones start, since both need the same volume or port of the host`,
      ]
    : [];
