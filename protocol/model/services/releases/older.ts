/**
 * Reads what shoal 0.8 and earlier have stored about a service's past: its former versions, its renames and
 * its automatic rollback. Hosts of 0.8 still write these rows while a mesh is upgraded.
 */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { slotService } from '../../../base/slot.ts';
import { hlcOfStamp, MAX_DATE_MS } from '../../../base/time.ts';
import {
  flag,
  integer,
  list,
  object,
  optional,
  plainObject,
  readIfValid,
  text,
} from '../../../base/wire/shape.ts';
import { currentGeneration } from '../../../rows/records/generation.ts';
import type { AutoRollbackRecord } from '../../../rows/records/rollout.ts';
import { autoRollbackFrom, generationFloor } from '../../../rows/records/rollout.ts';
import type { Table } from '../../../rows/records/table.ts';
import { latestEntry } from '../../../rows/records/table.ts';
import type { ContainerSetup } from '../changes.ts';
import { isReadableSpec } from '../check.ts';
import { withoutFeatureNeeds } from '../needs.ts';
import { containerJoins } from '../options/joins.ts';
import { checkedMountsOf } from '../options/mounts.ts';
import { ingressPortsOf } from '../parts.ts';
import type { Release, ReleaseEnding } from './record.ts';
import { ENDING_FIELDS } from './record.ts';
import { isSameSetup, setupOf } from './setup.ts';

const GROUPS = Array.from({ length: 10 }, (_, at) => `Former.${at}`);
/** the containers before the last change, which is all that 0.1 has kept */
const PREVIOUS_GROUP = 'Previous';
const PREDECESSORS_GROUP = 'Former.predecessors';

/** True for the rows that are kept for a rollback or a later release. */
export const isHistoryGroup = (group: string): boolean =>
  group.startsWith('Former.') || group === PREVIOUS_GROUP || group === 'NextRelease';

const shape = object({
  ...ENDING_FIELDS,
  number: integer(1, 2 ** 40),
  at: integer(0, MAX_DATE_MS),
  by: text(253),
  generations: list(text(80), 40),
  settings: optional(plainObject),
  accessRule: optional(text(100_000)),
  isWhole: optional(flag),
});

function readSetup(value: unknown): ContainerSetup | undefined {
  const { task, hostPorts, shared } = Object(value);
  const spec = { Name: 'any', TaskTemplate: task, EndpointSpec: { Ports: hostPorts } };
  const others = { ...spec, EndpointSpec: { Ports: shared } };
  if (!isReadableSpec(spec)) return undefined;
  const made = { task: withoutFeatureNeeds(spec.TaskTemplate), hostPorts: spec.EndpointSpec?.Ports ?? [] };
  return shared && isReadableSpec(others) ? { ...made, shared: ingressPortsOf(others) } : made;
}

/** Lists the former versions, oldest first. */
export function olderVersions(table: Table, id: string, present: ContainerSetup): Release[] {
  const heldIn = (group: string): unknown => latestEntry(table, 'service', id, group)?.body.value;
  const versions = GROUPS.flatMap((group): Release[] => {
    const about = heldIn(group) ? readIfValid(shape, heldIn(group), group) : undefined;
    const setup = about && readSetup(heldIn(group));
    if (!setup) return [];
    const generation = about.generations.at(-1) ?? '';
    const stamp = hlcOfStamp(generation) || 0;
    const version = { ...about, ...setup, id: generation, stamp, writtenAs: stamp };
    return [{ ...version, ...inferredEnding(table, id, version) }];
  }).sort((a, b) => a.number - b.number || (a.at ?? 0) - (b.at ?? 0));
  const previous = readSetup(heldIn(PREVIOUS_GROUP));
  if (!previous || [present, ...versions].some((one) => isSameSetup(one, previous))) return versions;
  const { number = 0, stamp = 0 } = versions.at(-1) ?? {};
  const unknown = { id: PREVIOUS_GROUP, stamp, writtenAs: stamp, at: null, by: null, generations: [] };
  return [...versions, { ...previous, ...unknown, number: number + 1 }];
}

/**
 * Derives the outcome of a version that was stored without one. If a failing version came after the last
 * complete update, its own update has failed.
 */
function inferredEnding(table: Table, id: string, stored: Release): ReleaseEnding {
  const { isUnproven, wasFailing, number, generations, task } = stored;
  if (isUnproven !== undefined || !wasFailing || number === 1) return {};
  const isLater = generations.length === 1 && generations[0]! > generationFloor(table, id);
  const hasData =
    checkedMountsOf(task).some((mount) => mount.Type !== 'tmpfs' && !mount.ReadOnly) ||
    containerJoins({ Name: id, TaskTemplate: task }).some(
      ({ part, isReadOnly }) => part === 'volumes' && !isReadOnly,
    ) ||
    [...table.unnamedBySlot.keys()].some((slot) => slotService(slot) === id);
  return isLater ? { isUnproven: true, updateFailure: 'its tasks were failing', hasData } : {};
}

/**
 * Returns the rollback that a steward has written while the field groups keep the failed release. A worker
 * may go back by one version, if the service asks for that (rule T12).
 */
export function olderRollback(table: Table, id: string, written: ServiceSpec, versions: readonly Release[]) {
  const mayWorkerReturn = ({ to }: AutoRollbackRecord): boolean =>
    written.UpdateConfig?.FailureAction === 'rollback' &&
    !versions.some((one) => isSameSetup(one, setupOf(written))) &&
    (versions.at(-1)?.generations.includes(to) ?? false);
  const back = autoRollbackFrom(table, id, currentGeneration(table, id), mayWorkerReturn);
  const version = back && versions.find(({ generations }) => generations.includes(back.to));
  return version && { ...back, version };
}

/** True if this is such a rollback, so that the field groups do not say what runs. */
export const hasOlderRollback = ({ undo, row }: Release): boolean => undo !== undefined && !row;

const predecessorsShape = object({ services: list(object({ spec: plainObject })) });

/** Lists the services that a rename has removed, and has stored with their successor. */
export function olderPredecessors(table: Table, id: string): ServiceSpec[] {
  const value = latestEntry(table, 'service', id, PREDECESSORS_GROUP)?.body.value;
  const { services = [] } = readIfValid(predecessorsShape, value, PREDECESSORS_GROUP) ?? {};
  return services.flatMap(({ spec }) => (isReadableSpec(spec) ? spec : []));
}
