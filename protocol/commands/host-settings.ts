/** Writes what operators say about a host: its labels and its availability. */
import { type Failure, failure } from '../contract/errors.ts';
import { happened } from '../events.ts';
import type { Command } from '../input.ts';
import { availabilityOf, hostName, hostState, knownHosts, labelsOf } from '../membership/view.ts';
import { hostInfo } from '../queries/hosts.ts';
import { labelGroup } from '../records/label.ts';
import { MAX_LABEL_LENGTH, NAME_LABEL, ROLE_LABEL } from '../records/node.ts';
import { rowMisfit, writeAt } from '../records/write.ts';
import { findHost, isFailure } from '../services/find.ts';
import type { State } from '../state.ts';
import { hasJoinedAsWorker, type NodeSpec, nodeVersion, roleOf } from '../swarm/nodes.ts';
import { STALE } from '../swarm/objects.ts';
import { hlcFromWall, hlcWall } from '../time.ts';

export function onHost(state: State, name: string, write: (host: string) => void): unknown | Failure {
  const host = findHost(state, name);
  if (isFailure(host)) return host;
  write(host);
  return hostInfo(state, host);
}

export function labelHost(
  state: State,
  host: string,
  set: Record<string, string>,
  remove: string[],
): unknown | Failure {
  const changes = [...Object.entries(set), ...remove.map((key): [string, undefined] => [key, undefined])].map(
    ([key, value]) => ({ key, group: labelGroup(key), body: { value } }),
  );
  for (const { key, group, body } of changes) {
    const misfit = rowMisfit(state.config.tunables, group, body);
    if (misfit) return failure('BAD_REQUEST', misfit);
    if ((body.value?.length ?? 0) > MAX_LABEL_LENGTH) {
      return failure('BAD_REQUEST', `label ${key}: its value is over ${MAX_LABEL_LENGTH} characters`);
    }
  }
  return onHost(state, host, (id) => {
    for (const { group, body } of changes) writeAt(state, 'node', id, group, body);
  });
}

/** Takes all settings from a Docker client. Only those that differ are written, so that changes on other hosts survive (rule R2). */
export function editHost(
  state: State,
  { host, spec, version }: Extract<Command, { command: 'editHost' }>,
): Failure | null {
  if (version !== nodeVersion(state, host)) return STALE;
  const fault = roleFault(state, host, spec.Role);
  if (fault) return failure('BAD_REQUEST', `${hostName(state, host)} ${fault}`);
  const held = labelsOf(state, host);
  // Clients send the role back with every change, which is no demotion of a host that joined as a worker.
  const isDemoted =
    spec.Role === 'worker' && (!hasJoinedAsWorker(state, host) || held[ROLE_LABEL] === 'worker');
  const wanted = {
    ...spec.Labels,
    ...(spec.Name && { [NAME_LABEL]: spec.Name }),
    ...(isDemoted && { [ROLE_LABEL]: spec.Role }),
  };
  const set = Object.entries(wanted).filter(([key, value]) => held[key] !== value);
  const remove = Object.keys(held).filter((key) => !Object.hasOwn(wanted, key));
  // The version of a node counts whole milliseconds, and must grow with this write.
  state.meta.hlc = hlcFromWall(hlcWall(state.meta.hlc) + 1);
  const result = labelHost(state, host, Object.fromEntries(set), remove);
  if (isFailure(result)) return result;
  if (set.length + remove.length > 0) happened(state, { kind: 'host.labelled', host, by: state.self });
  if (spec.Availability !== availabilityOf(state, host))
    writeAt(state, 'node', host, 'availability', { value: spec.Availability });
  return null;
}

function roleFault(state: State, host: string, role: NodeSpec['Role']): string | null {
  if (role === roleOf(state, host)) return null;
  if (hasJoinedAsWorker(state, host))
    return 'joined as a worker, and its certificate says so: let it leave, and join with the token for managers';
  const others = knownHosts(state).filter((one) => one !== host && hostState(state, one) !== 'left');
  const isLast = role === 'worker' && others.every((one) => roleOf(state, one) === 'worker');
  return isLast ? 'is the last manager of the swarm: promote another node first' : null;
}
