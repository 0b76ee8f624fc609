/**
 * Returns warnings for a deploy: no host meets a service's constraints, a worker gets no secret, its update cannot be
 * `start-first`, engines leave out one of its options, or its ports answer no IPv6 clients.
 */

import { bareCandidate } from '../../../auction/placement/candidates.ts';
import { unmetConstraint, unmetEverywhere } from '../../../auction/placement/constraints/expression.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { State } from '../../../base/state.ts';
import { hostName, knownHosts, liveHosts } from '../../../membership/verdict/view.ts';
import { usesOf } from '../../../model/files/uses.ts';
import { hasKey } from '../../../model/objects/keys.ts';
import { isOperator } from '../../../model/objects/readers.ts';
import { confirmAdvice, unconfirmed } from '../../../model/services/constraints/confirmed.ts';
import { isGlobal } from '../../../model/services/read.ts';
import { isExclusive } from '../../../model/volumes/replacement.ts';
import { droppedOptionNotes } from './dropped-options.ts';
import { ipv6Notes } from './ports.ts';

export const placementNotes = (state: State, spec: ServiceSpec): string[] => [
  ...constraintNotes(state, spec),
  ...workerNotes(state, spec),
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

/** A deploy names at most this many workers for each service. `shoal why` names all. */
const MAX_WORKERS = 3;

/** Names the workers that meet the constraints only by their own word, and so get no secret (rule S3). */
function workerNotes(state: State, spec: ServiceSpec): string[] {
  const constraints = spec.TaskTemplate.Placement?.Constraints ?? [];
  const secrets = usesOf(spec).filter(({ kind }) => kind === 'secret');
  if (constraints.length === 0 || secrets.length === 0) return [];
  const hosts = liveHosts(state).filter(
    (host) => unmetConstraint(bareCandidate(state, host), constraints) === null,
  );
  // Until roles are labelled, every worker meets `node.role==manager`. Such a service is meant for the operator hosts.
  const hasManager = !isGlobal(spec) && hosts.some((host) => isOperator(state, host));
  const notes = hosts.flatMap((host) => {
    const secret = !isOperator(state, host) && secrets.find(({ id }) => !hasKey(state, id, host));
    const missing = (secret && unconfirmed(state, host, constraints)) || [];
    if (!secret || missing.every(({ subject }) => hasManager && subject === 'node.role')) return [];
    return `${spec.Name}: the worker ${hostName(state, host)} cannot decrypt secret ${secret.name}, since ${confirmAdvice(state, host, missing)}`;
  });
  const rest = notes.length - MAX_WORKERS;
  return rest > 0
    ? [...notes.slice(0, MAX_WORKERS), `${spec.Name}: the same applies to ${rest} more`]
    : notes;
}

const orderNotes = (spec: ServiceSpec): string[] =>
  spec.UpdateConfig?.Order === 'start-first' && isExclusive({ spec })
    ? [`${spec.Name}: old tasks stop before new ones start, since both need the same volume or host port`]
    : [];
