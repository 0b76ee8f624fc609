/** Writes an operator's settings for a host: its labels and its availability. */

import { misplacedTasks } from '../../../auction/placement/misplaced.ts';
import { taskName } from '../../../auction/slots/task-name.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { NODE_NAME_LABEL, NODE_ROLE_LABEL, PUBLIC_ADDRESS_LABEL } from '../../../base/formats/labels.ts';
import { readPublicAddresses } from '../../../base/formats/public-address.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { hlcFromWall, hlcWall } from '../../../base/time.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { availabilityOf, hostName, labelsOf, presentHosts } from '../../../membership/verdict/view.ts';
import { findHost, isFailure } from '../../../model/services/find.ts';
import { labelGroup } from '../../../rows/records/label.ts';
import { isWorker } from '../../../rows/records/member.ts';
import { MAX_LABEL_LENGTH } from '../../../rows/records/node.ts';
import { rowSizeFault, writeAtCommandStamp } from '../../../rows/records/write.ts';
import { hostInfo } from '../../../views/queries/hosts.ts';
import { type NodeSpec, nodeVersion, swarmRoleOf } from '../../../views/swarm/nodes.ts';
import { type Labels, OUT_OF_SEQUENCE_FAILURE } from '../../../views/swarm/objects.ts';
import { type LabelChanges, prepareSiteChange } from './site-labels.ts';

function onHost(state: State, name: string, write: (host: string) => void): unknown | Failure {
  const host = findHost(state, name);
  if (isFailure(host)) return host;
  write(host);
  return hostInfo(state, host);
}

export const setAvailability = (
  state: State,
  { host, availability }: Extract<Command, { command: 'setAvailability' }>,
): unknown | Failure =>
  onHost(state, host, (id) =>
    writeAtCommandStamp(state, 'node', id, 'availability', { value: availability }),
  );

export function labelHost(
  state: State,
  host: string,
  set: Record<string, string>,
  remove: string[],
): unknown | Failure {
  const changes = labelChanges(state, set, remove);
  if (isFailure(changes)) return changes;
  const id = findHost(state, host);
  if (isFailure(id)) return id;
  const notes = prepareSiteChange(state, id, changes);
  if (isFailure(notes)) return notes;
  writeLabels(state, id, changes);
  if (changes.length > 0) emitEvent(state, { kind: 'host.labelled', host: id, by: state.self });
  return { ...hostInfo(state, id), notes: [...notes, ...misplacedNotes(state)] };
}

/** Says which tasks will move, and which stay on a host that their constraints rule out (rule C47). */
const misplacedNotes = (state: State): string[] =>
  [...state.services.values()]
    .flatMap((service) => misplacedTasks(state, service))
    .map(({ claim: { row }, unmet, stays }) => {
      const [task, host] = [taskName(state, row.id), `${hostName(state, row.origin)}, a host ${unmet}`];
      return stays === null ? `${task} will move from ${host}` : `${task} stays on ${host}: ${stays}`;
    });

function labelChanges(state: State, set: Labels, remove: string[]): LabelChanges | Failure {
  const changes = [...Object.entries(set), ...remove.map((key): [string, undefined] => [key, undefined])];
  for (const [key, value] of changes) {
    const misfit = rowSizeFault(state.config.tunables, labelGroup(key), { value });
    if (misfit) return failure('BAD_REQUEST', misfit);
    if (key === PUBLIC_ADDRESS_LABEL && !readPublicAddresses(value ?? ''))
      return failure(
        'BAD_REQUEST',
        `label ${key}: write an IPv4 address, an IPv6 address, or both with a comma`,
      );
    if ((value?.length ?? 0) > MAX_LABEL_LENGTH) {
      return failure('BAD_REQUEST', `label ${key}: its value is over ${MAX_LABEL_LENGTH} characters`);
    }
  }
  return changes.map(([key, value]) => [labelGroup(key), value]);
}

function writeLabels(state: State, id: string, changes: LabelChanges): void {
  for (const [group, value] of changes) writeAtCommandStamp(state, 'node', id, group, { value });
}

/**
 * Writes only the labels that differ, so that changes on other hosts survive (rule R2). Returns their groups.
 */
function replaceLabels(state: State, id: string, wanted: Labels): string[] | Failure {
  const changes = beginLabelEdit(state, labelsOf(state, id), wanted);
  if (isFailure(changes)) return changes;
  const prepared = prepareSiteChange(state, id, changes);
  if (isFailure(prepared)) return prepared;
  writeLabels(state, id, changes);
  return changes.map(([group]) => group);
}

/** Checks the labels that differ, and takes the stamp for writing them. */
export function beginLabelEdit(state: State, held: Labels, wanted: Labels): LabelChanges | Failure {
  const set = Object.entries(wanted).filter(([key, value]) => held[key] !== value);
  const remove = Object.keys(held).filter((key) => !Object.hasOwn(wanted, key));
  const changes = labelChanges(state, Object.fromEntries(set), remove);
  // The version of a node counts whole milliseconds, and must grow with this write.
  if (!isFailure(changes)) state.meta.hlc = hlcFromWall(hlcWall(state.meta.hlc) + 1);
  return changes;
}

/** Takes all settings from a Docker client. Returns the groups that have changed. */
export function editHost(
  state: State,
  { host, spec, version }: Extract<Command, { command: 'editHost' }>,
): string[] | Failure {
  if (version !== nodeVersion(state, host)) return OUT_OF_SEQUENCE_FAILURE;
  const fault = roleFault(state, host, spec.Role);
  if (fault) return failure('BAD_REQUEST', `${hostName(state, host)} ${fault}`);
  // Clients send the role back with every change. For a host that joined as a worker, that is no demotion.
  const isDemoted =
    spec.Role === 'worker' &&
    (!isWorker(state.table, host) || labelsOf(state, host)[NODE_ROLE_LABEL] === 'worker');
  const changed = replaceLabels(state, host, {
    ...spec.Labels,
    ...(spec.Name && { [NODE_NAME_LABEL]: spec.Name }),
    ...(isDemoted && { [NODE_ROLE_LABEL]: spec.Role }),
  });
  if (isFailure(changed)) return changed;
  if (changed.length > 0) emitEvent(state, { kind: 'host.labelled', host, by: state.self });
  if (spec.Availability === availabilityOf(state, host)) return changed;
  writeAtCommandStamp(state, 'node', host, 'availability', { value: spec.Availability });
  return [...changed, 'availability'];
}

function roleFault(state: State, host: string, role: NodeSpec['Role']): string | null {
  if (role === swarmRoleOf(state, host)) return null;
  if (isWorker(state.table, host))
    return 'joined as a worker, so it cannot be promoted: make it leave, and rejoin with the manager token';
  const others = presentHosts(state).filter((one) => one !== host);
  const isLast = role === 'worker' && others.every((one) => swarmRoleOf(state, one) === 'worker');
  return isLast ? 'is the last manager of the swarm: promote another node first' : null;
}
