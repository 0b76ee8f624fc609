/**
 * `--allow-downtime` lets one change go ahead without the disruption budget. It is stored in a row, since
 * stewards change (rule C84).
 */

import type { State } from '../../base/state.ts';
import { hlcOfStamp, hlcWall } from '../../base/time.ts';
import { AUTOSCALE_GROUP } from './autoscale.ts';
import { SERVICE_GROUPS } from './join.ts';
import type { Service } from './read.ts';
import { fieldGroupRow } from './rows.ts';

/**
 * True if the service's latest update or scaling may stop tasks whatever is left serving, and without taking
 * turns with the other members of a cluster. That includes its automatic rollback, and ends with the next
 * change of the containers or the replicas. It says nothing about other planned stops, such as rebalancing.
 */
export function changeAllowsDowntime(
  { table }: Pick<State, 'table'>,
  { id, generation, auto }: Service,
): boolean {
  const allowedAt = fieldGroupRow(table, id, SERVICE_GROUPS.downtime)?.row.hlc;
  if (allowedAt === undefined) return false;
  const updatedAt = hlcOfStamp(generation);
  // An automatic update has a stamp just after the version that it replaces, however late it comes.
  if (auto?.stamp === updatedAt && hlcWall(allowedAt) <= auto.at) return false;
  const scaledAt = fieldGroupRow(table, id, SERVICE_GROUPS.mode)?.row.hlc ?? 0;
  const countedAt = fieldGroupRow(table, id, AUTOSCALE_GROUP)?.row.hlc ?? 0;
  return allowedAt >= Math.max(updatedAt, scaledAt, countedAt);
}
