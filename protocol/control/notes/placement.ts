/**
 * Returns warnings for a deploy: no host meets a service's constraints, a worker gets no secret, its update
 * cannot be `start-first`, or its ports answer no IPv6 clients.
 */

import { emptyCandidate } from '../../auction/candidates/candidates.ts';
import { unmetConstraintMessage } from '../../auction/filters/expression.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import {
  displayedAddress,
  hostBody,
  hostName,
  knownHosts,
  liveHosts,
  presentHosts,
  sortedNames,
} from '../../membership/verdict/view.ts';
import { fileUses } from '../../model/files/uses.ts';
import { hasObjectKey } from '../../model/objects/keys.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { confirmWorkerAdvice, unconfirmedConstraints } from '../../model/services/constraints/confirmed.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { isPortConfined, portKey } from '../../model/services/published.ts';
import { ingressPortsOf, isGlobal } from '../../model/services/read.ts';
import { cannotRunSideBySide } from '../../model/volumes/replacement.ts';
import { hostsOpeningPort } from '../../network/overlay/port-hosts.ts';

export function constraintNotes(state: State, { Name, TaskTemplate }: ServiceSpec): string[] {
  const constraints = TaskTemplate.Placement?.Constraints ?? [];
  const hosts = liveHosts(state).map((host) => emptyCandidate(state, host));
  const [first] = hosts;
  if (!first || hosts.some((host) => unmetConstraint(host, constraints) === null)) return [];
  const single = constraints.find((one) => hosts.every((host) => unmetConstraint(host, [one]) !== null));
  const reason = single === undefined ? null : unmetConstraint(first, [single]);
  const isAll = hosts.length === knownHosts(state).length;
  const why = reason === null ? undefined : unmetConstraintMessage({ constraints }, reason, isAll);
  return [`${Name}: ${why ?? 'no host meets all its constraints'}, so its tasks wait`];
}

/** A deploy names at most this many workers for each service. `shoal why` names all. */
const MAX_WORKERS = 3;

/**
 * Names the workers that meet the constraints only by what they report themselves, and so get no secret
 * (rule S3).
 */
export function withheldSecretNotes(state: State, spec: ServiceSpec): string[] {
  const constraints = spec.TaskTemplate.Placement?.Constraints ?? [];
  const secrets = fileUses(spec).filter(({ kind }) => kind === 'secret');
  if (constraints.length === 0 || secrets.length === 0) return [];
  const hosts = liveHosts(state).filter(
    (host) => unmetConstraint(emptyCandidate(state, host), constraints) === null,
  );
  // Until roles are labelled, every worker meets `node.role==manager`. Such a service is meant for the
  // operator hosts.
  const hasManager = !isGlobal(spec) && hosts.some((host) => isOperator(state, host));
  const notes = hosts.flatMap((host) => {
    const secret = !isOperator(state, host) && secrets.find(({ id }) => !hasObjectKey(state, id, host));
    const missing = (secret && unconfirmedConstraints(state, host, constraints)) || [];
    if (!secret || missing.every(({ subject }) => hasManager && subject === 'node.role')) return [];
    return `${spec.Name}: the worker ${hostName(state, host)} cannot decrypt secret ${secret.name}, since ${confirmWorkerAdvice(state, host, missing)}`;
  });
  const rest = notes.length - MAX_WORKERS;
  return rest > 0
    ? [...notes.slice(0, MAX_WORKERS), `${spec.Name}: the same applies to ${rest} more`]
    : notes;
}

export const forcedStopFirstNotes = (_state: State, spec: ServiceSpec): string[] =>
  spec.UpdateConfig?.Order === 'start-first' && cannotRunSideBySide({ spec })
    ? [`${spec.Name}: old tasks stop before new ones start, since both need the same volume or host port`]
    : [];

/**
 * Says that ports on every host answer no IPv6 clients, if a host has IPv6. Docker's `-p` would answer them.
 */
export function ipv4OnlyPortNotes(state: State, spec: ServiceSpec): string[] {
  const ports = ingressPortsOf(spec).map(
    ({ PublishedPort, Protocol = 'tcp' }) => `${PublishedPort}/${Protocol}`,
  );
  if (ports.length === 0) return [];
  const hosts = liveHosts(state).filter((host) => hostBody(state, host)?.ipv6);
  if (hosts.length === 0) return [];
  const names = sortedNames(state, hosts);
  return [
    `${spec.Name}: IPv6 clients of ${firstOf(names)} get no answer at ${firstOf(ports)}, since ports that are published on every host are IPv4 only; for IPv6 use \`mode: host\` or a domain`,
  ];
}

const NAMED = 3;

const firstOf = (all: readonly string[]): string => shortList(all, NAMED);

/** Names the addresses of those ports that some hosts keep closed (rule E1). */
export function confinedPortNotes(state: State, spec: ServiceSpec): string[] {
  const ports = ingressPortsOf(spec).filter((port) => isPortConfined(spec, port));
  const hosts = ports[0] && hostsOpeningPort(state, spec, ports[0]);
  if (!hosts || hosts.length === presentHosts(state).length) return [];
  const places = hosts.map(
    (host) => `${hostName(state, host)} (${displayedAddress(state, host)?.address ?? '?'})`,
  );
  return [
    `${spec.Name}: port ${shortList(ports.map(portKey))} is open only on ${shortList(places.sort()) || '127.0.0.1'}, because of its constraints or site`,
  ];
}
