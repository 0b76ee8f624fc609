/** The generation of a service: the version of its container settings, as a pair of stamps (rule C1). */

import { formatStamp } from '../../base/time.ts';
import { latestEntry, type Table } from './table.ts';

/**
 * `max-min` of the stamps of task template and host ports. Replicas, labels and other ports never change it.
 * Generations compare like their texts, and the merge of two is above both.
 */
export type Generation = string;

export const TASK_TEMPLATE_GROUP = 'TaskTemplate';
/** Ports published on the task's own host are part of the container, unlike the rest of EndpointSpec. */
export const HOST_PORTS_GROUP = 'HostPorts';
export const ENDPOINT_GROUP = 'EndpointSpec';

const NEVER = '0'.repeat(25);

/** Returns the generation according to the rows stored here; '' before the task template has arrived. */
export function currentGeneration(table: Table, service: string): Generation {
  const task = latestEntry(table, 'service', service, TASK_TEMPLATE_GROUP);
  if (!task) return '';
  const ports = latestEntry(table, 'service', service, HOST_PORTS_GROUP);
  const a = formatStamp(task.row.hlc, task.row.origin);
  const b = ports ? formatStamp(ports.row.hlc, ports.row.origin) : NEVER;
  return a >= b ? `${a}-${b}` : `${b}-${a}`;
}

/**
 * The generation of a service that has rolled back from `from`. It sorts after `from`, and before any later
 * version.
 */
export const generationAfterRollback = (from: Generation): Generation => `${from}~`;
