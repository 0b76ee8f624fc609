/**
 * Writes services. Only the field groups that differ are written, so that concurrent changes of other groups survive (rule R2).
 */

import type { ServiceMode, ServiceSpec } from '../contract/spec.ts';
import { isLabelGroup, labelGroup } from '../records/label.ts';
import { returnFrom } from '../records/rollout.ts';
import { REMOVED } from '../records/service.ts';
import { entriesOf, latest } from '../records/table.ts';
import { rowSizeFault, writeAt } from '../records/write.ts';
import type { State } from '../state.ts';
import { hlcTick, stampText } from '../time.ts';
import { sameValue } from '../wire/same.ts';
import {
  asksRollback,
  formerRow,
  goneBack,
  isOnlyForced,
  isSameMade,
  madeOf,
  PREVIOUS_GROUP,
} from './history.ts';
import { withNeeds } from './needs.ts';
import { isPrivateGroup, labelGroups } from './private.ts';
import {
  GROUPS,
  hostPortsOf,
  otherKeysOf,
  pinnedTask,
  type Service,
  sharedPortsOf,
  stampOf,
} from './read.ts';
import { configGroupOf } from './update-policy.ts';

/** Call this once before the writes of a command: they all share one stamp. */
export function beginCommand(state: State): void {
  state.meta.hlc = hlcTick(state.meta.hlc, state.wall);
}

/** Returns the id for a new service or object: the stamp of its creation (rule R3). */
export function newId(state: State): string {
  state.meta.hlc += 1;
  return stampText(state.meta.hlc, state.self);
}

export function createService(state: State, spec: ServiceSpec): string {
  const id = newId(state);
  writeGroup(state, id, GROUPS.name, spec.Name);
  writeChanges(state, id, spec);
  return id;
}

/** Returns the groups that differ from what is stored, with their new values. */
function differing(state: State, id: string, spec: ServiceSpec): [group: string, value: unknown][] {
  const wanted = groupsOf(spec);
  for (const entry of entriesOf(state.table, 'service', id)) {
    const { group } = entry.row;
    if (isLabelGroup(group) && !wanted.has(group)) wanted.set(group, null);
  }
  const returned = keepsReturn(state, id, spec);
  return [...wanted].filter(
    ([group, value]) => !(returned(group) ?? sameValue(heldIn(state, id, group) ?? null, value ?? null)),
  );
}

export const groupsToWrite = (state: State, id: string, spec: ServiceSpec): string[] =>
  differing(state, id, spec).map(([group]) => group);

/** Writes only the groups that differ, and returns their names. */
export function writeChanges(state: State, id: string, spec: ServiceSpec): string[] {
  const before = madeOf(state.table, id);
  const former = before && formerRow(state, id);
  const groups = differing(state, id, spec);
  for (const [group, value] of groups) writeGroup(state, id, group, value ?? null);
  const changed = groups.map(([group]) => group);
  const after = madeOf(state.table, id);
  if (before === null || after === null || isOnlyForced(before, after)) return changed;
  writeGroup(state, id, PREVIOUS_GROUP, { ...before, task: withNeeds(before.task) });
  if (former) writeGroup(state, id, former.group, former.value);
  return changed;
}

/**
 * Decides which field groups to write for a service that has rolled back, whose rows still hold the failed
 * version. The returned function gives true: keep the row, since the former version is wanted. False: write
 * it anew, or the failed version would never be tried again. Undefined: compare the content.
 */
function keepsReturn(
  { table }: State,
  id: string,
  spec: ServiceSpec,
): (group: string) => boolean | undefined {
  const back = goneBack(table, id);
  if (!back) return () => undefined;
  // The rollback of a worker ends with the policy that asks for it, and the failed version would run again (rule T12).
  const lasts =
    asksRollback(spec.UpdateConfig) || returnFrom(table, id, back.from, () => false)?.to === back.to;
  const isKept = lasts && isSameMade(back.version, { task: spec.TaskTemplate, hostPorts: hostPortsOf(spec) });
  return (group) => {
    if (group === GROUPS.task) return isKept;
    return group === GROUPS.hostPorts && isKept ? true : undefined;
  };
}

function heldIn({ table }: State, id: string, group: string): unknown {
  const entry = latest(table, 'service', id, group);
  return entry && (group === GROUPS.task ? pinnedTask(table, id, entry) : entry.body.value);
}

/**
 * Writes the number of replicas even if this host has the same number. It may have missed a scale command in
 * between, which would otherwise win.
 */
export function writeMode(state: State, id: string, mode: ServiceMode): void {
  writeGroup(state, id, GROUPS.mode, mode);
}

/** Null removes the label. */
export function writeLabel(state: State, id: string, key: string, value: string | null): void {
  writeGroup(state, id, labelGroup(key), value);
}

/** Undefined removes a label. */
export function withLabels(spec: ServiceSpec, changes: Record<string, string | undefined>): ServiceSpec {
  const all = Object.entries({ ...spec.Labels, ...changes }).filter(([, value]) => value !== undefined);
  return { ...spec, Labels: Object.fromEntries(all) as Record<string, string> };
}

/** Writes the labels that differ, and nothing else of the specification. */
export function writeLabels(state: State, id: string, spec: ServiceSpec): void {
  for (const [group, value] of differing(state, id, spec))
    if (isLabelGroup(group) || isPrivateGroup(group)) writeGroup(state, id, group, value ?? null);
}

/** Stores which digest the containers already run, without replacing them. */
export function writePin(state: State, id: string, image: string): void {
  const task = latest(state.table, 'service', id, GROUPS.task);
  // After an automatic rollback, the task template in the rows is not the one that runs.
  if (goneBack(state.table, id)) return;
  if (task) writeGroup(state, id, GROUPS.pin, { of: stampOf(task), image });
}

/**
 * Writes the service's update settings again. Earlier failures then count no more, so a paused update
 * resumes.
 */
export function resumeUpdate(state: State, service: Service): string {
  const group = configGroupOf(service);
  writeGroup(state, service.id, group, service.spec[group] ?? null);
  return group;
}

/** Returns why other hosts would refuse the rows of this specification, or null. */
export function specSizeFault(state: State, spec: ServiceSpec): string | null {
  for (const [group, value] of groupsOf(spec)) {
    const misfit = rowSizeFault(state.config.tunables, group, { writes: Number.MAX_SAFE_INTEGER, value });
    if (misfit) return `service ${spec.Name}: ${misfit}`;
  }
  return null;
}

export function removeService(state: State, id: string): void {
  writeGroup(state, id, REMOVED, true);
}

export function writeGroup(state: State, id: string, group: string, value: unknown): void {
  const own = entriesOf(state.table, 'service', id).filter((entry) => entry.row.origin === state.self);
  const writes = Math.max(0, ...own.map((entry) => entry.body.writes)) + 1;
  writeAt(state, 'service', id, group, { writes, value });
}

function groupsOf(spec: ServiceSpec): Map<string, unknown> {
  const { Ports: _ports, ...endpoint } = spec.EndpointSpec ?? {};
  const shared = sharedPortsOf(spec);
  const endpointValue = shared.length > 0 ? { ...endpoint, Shared: shared } : endpoint;
  const hostPorts = hostPortsOf(spec);
  const other = otherKeysOf(spec);
  return new Map<string, unknown>([
    [GROUPS.task, withNeeds(spec.TaskTemplate, spec)],
    [GROUPS.mode, spec.Mode ?? { Replicated: { Replicas: 1 } }],
    [GROUPS.update, spec.UpdateConfig],
    [GROUPS.rollback, spec.RollbackConfig],
    [GROUPS.networks, spec.Networks],
    [GROUPS.endpoint, Object.keys(endpointValue).length > 0 ? endpointValue : undefined],
    [GROUPS.hostPorts, hostPorts.length > 0 ? hostPorts : undefined],
    [GROUPS.other, Object.keys(other).length > 0 ? other : undefined],
    ...labelGroups(spec.Labels ?? {}),
  ]);
}
