/**
 * Writes single rows of services and of objects. A service's specification is written by `change/apply.ts`.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { formatStamp, hlcFromWall, hlcWall, nextHlc } from '../../base/time.ts';
import { isBeyondClockSkew } from '../../membership/verdict/past.ts';
import { REMOVED_GROUP } from '../../rows/records/service.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { writeAtCommandStamp } from '../../rows/records/write.ts';
import { SERVICE_GROUPS } from './join.ts';
import { withFeatureNeeds } from './needs.ts';
import { labelFieldGroups } from './private.ts';
import { hostPortsOf, ingressPortsOf, unknownSpecKeysOf } from './read.ts';

/** Call this once before the writes of a command: they all share one stamp. */
export function beginCommandWrites(state: State): void {
  // Readers distinguish commands by their milliseconds, which do not advance after the clock was set back.
  if (isBeyondClockSkew(state, hlcWall(state.meta.hlc))) state.meta.hlc += hlcFromWall(1);
  state.meta.hlc = nextHlc(state.meta.hlc, state.wall);
}

/** Returns the id for a new service or object: the stamp of its creation (rule R3). */
export function newStampId(state: State): string {
  state.meta.hlc += 1;
  return formatStamp(state.meta.hlc, state.self);
}

/** Sets labels of a service. The value undefined removes a label. */
export function withSpecLabels(spec: ServiceSpec, changes: Record<string, string | undefined>): ServiceSpec {
  const all = Object.entries({ ...spec.Labels, ...changes }).filter(([, value]) => value !== undefined);
  return { ...spec, Labels: Object.fromEntries(all) as Record<string, string> };
}

export function removeService(state: State, id: string): void {
  writeGroup(state, id, REMOVED_GROUP, true);
}

export function writeGroup(state: State, id: string, group: string, value: unknown, isRepeat = false): void {
  const own = entriesOf(state.table, 'service', id).filter((entry) => entry.row.origin === state.self);
  const writes = Math.max(0, ...own.map((entry) => entry.body.writes)) + 1;
  writeAtCommandStamp(
    state,
    'service',
    id,
    group,
    isRepeat ? { writes, value, isRepeat } : { writes, value },
  );
}

export function fieldGroupsOf(spec: ServiceSpec): Map<string, unknown> {
  const { Ports: _ports, ...endpoint } = spec.EndpointSpec ?? {};
  const shared = ingressPortsOf(spec);
  const endpointValue = shared.length > 0 ? { ...endpoint, Shared: shared } : endpoint;
  const hostPorts = hostPortsOf(spec);
  const other = unknownSpecKeysOf(spec);
  return new Map<string, unknown>([
    [SERVICE_GROUPS.task, withFeatureNeeds(spec)],
    [SERVICE_GROUPS.mode, spec.Mode ?? { Replicated: { Replicas: 1 } }],
    [SERVICE_GROUPS.update, spec.UpdateConfig],
    [SERVICE_GROUPS.rollback, spec.RollbackConfig],
    [SERVICE_GROUPS.networks, spec.Networks],
    [SERVICE_GROUPS.endpoint, Object.keys(endpointValue).length > 0 ? endpointValue : undefined],
    [SERVICE_GROUPS.hostPorts, hostPorts.length > 0 ? hostPorts : undefined],
    [SERVICE_GROUPS.other, Object.keys(other).length > 0 ? other : undefined],
    ...labelFieldGroups(spec.Labels ?? {}),
  ]);
}
