/** Joins the field groups of a service into its specification. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { ENDPOINT_GROUP, HOST_PORTS_GROUP, TASK_TEMPLATE_GROUP } from '../../rows/records/generation.ts';
import type { RowEntry } from '../../rows/records/kind.ts';
import { isLabelGroup, labelKeyOfGroup } from '../../rows/records/label.ts';
import type { ServiceBody } from '../../rows/records/service.ts';
import type { Table } from '../../rows/records/table.ts';
import { entriesOf, latestEntry } from '../../rows/records/table.ts';
import { isReadableSpec } from './check.ts';
import { withoutFeatureNeeds } from './needs.ts';
import { DIGEST_PIN_GROUP, isPlainObject, pinnedTemplate, UPDATE_CONFIG_GROUP } from './parts.ts';
import { protectedRouteLabels } from './private.ts';

/** Names of the field groups. Each label has its own group, `label.KEY`. */
export const SERVICE_GROUPS = {
  name: 'Name',
  mode: 'Mode',
  task: TASK_TEMPLATE_GROUP,
  update: UPDATE_CONFIG_GROUP,
  rollback: 'RollbackConfig',
  endpoint: ENDPOINT_GROUP,
  hostPorts: HOST_PORTS_GROUP,
  networks: 'Networks',
  /**
   * `{ of, image }`: the digest of the image that containers already run. It was found after the task
   * template with the stamp `of` was written, and a new template would replace the containers.
   */
  pin: DIGEST_PIN_GROUP,
  /** milliseconds of `--monitor`, for the version of the same command */
  monitor: 'Monitor',
  /** written by a command with `--allow-downtime`; only its stamp counts (`downtime.ts`) */
  downtime: 'AllowDowntime',
  /** keys that this version does not know, kept for versions that do */
  other: 'Other',
} as const;

export const storedServiceName = (table: Table, id: string): string => {
  const value = latestEntry(table, 'service', id, SERVICE_GROUPS.name)?.body.value;
  return typeof value === 'string' ? value : id;
};

/**
 * Undefined before the task template has arrived. Members may also write a specification that this version
 * cannot read. Its rows are kept and passed on, but nothing runs.
 */
export function storedSpec(table: Table, id: string): ServiceSpec | undefined {
  const task = latestEntry(table, 'service', id, SERVICE_GROUPS.task);
  const stored = task && joinSpec(table, id, storedServiceName(table, id), task);
  if (!isReadableSpec(stored)) return undefined;
  return { ...stored, TaskTemplate: withoutFeatureNeeds(stored.TaskTemplate) };
}

function joinSpec(table: Table, id: string, name: string, task: RowEntry<ServiceBody>): unknown {
  const read = (group: string): unknown => latestEntry(table, 'service', id, group)?.body.value ?? undefined;
  const other = read(SERVICE_GROUPS.other);
  const spec: Record<string, unknown> = {
    ...(isPlainObject(other) ? other : {}),
    Name: name,
    Labels: readLabels(table, id),
    TaskTemplate: pinnedTemplate(table, id, task),
    Mode: read(SERVICE_GROUPS.mode) ?? { Replicated: { Replicas: 1 } },
  };
  for (const group of [SERVICE_GROUPS.update, SERVICE_GROUPS.rollback, SERVICE_GROUPS.networks]) {
    const value = read(group);
    if (value !== undefined) spec[group] = value;
  }
  const endpoint = joinPorts(read(SERVICE_GROUPS.endpoint), read(SERVICE_GROUPS.hostPorts));
  if (endpoint) spec['EndpointSpec'] = endpoint;
  return spec;
}

/** Joins the ports of both groups. Those on every host are stored as `Shared`. */
function joinPorts(endpoint: unknown, hostPorts: unknown): Record<string, unknown> | undefined {
  if (!isPlainObject(endpoint) && !Array.isArray(hostPorts)) return undefined;
  const { Shared, ...base } = isPlainObject(endpoint) ? endpoint : {};
  const shared = [base['Ports'], Shared].flatMap((ports) => (Array.isArray(ports) ? ports : []));
  const ports = [...shared, ...(Array.isArray(hostPorts) ? hostPorts : [])];
  return ports.length > 0 ? { ...base, Ports: ports } : base;
}

function readLabels(table: Table, id: string): Record<string, string> {
  const labels = { ...protectedRouteLabels(table, id) };
  const groups = new Set(entriesOf(table, 'service', id).map((entry) => entry.row.group));
  for (const group of [...groups].sort()) {
    if (!isLabelGroup(group)) continue;
    const value = latestEntry(table, 'service', id, group)?.body.value;
    if (typeof value === 'string') labels[labelKeyOfGroup(group)] = value;
  }
  return labels;
}
