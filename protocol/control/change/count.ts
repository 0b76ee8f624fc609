/** Writes the count of a service with `autoscale`, and keeps it through changes of the service (rule U23). */

import type { State } from '../../base/state.ts';
import {
  AUTOSCALE_GROUP,
  type AutoscaleCount,
  autoscaleCounts,
  clampReplicas,
} from '../../model/services/autoscale.ts';
import { isStopped, readService, type Service } from '../../model/services/read.ts';
import { writeGroup } from '../../model/services/write.ts';
import { whyNotAutoscalable } from '../guards/autoscale.ts';

export function writeAutoscaleCount(
  state: State,
  id: string,
  count: number,
  change?: AutoscaleCount['change'],
): void {
  const others = autoscaleCounts(state.table, id).filter(({ row }) => row.origin !== state.self);
  const seen = Object.fromEntries(others.map(({ row }) => [row.origin, row.hlc]));
  writeGroup(state, id, AUTOSCALE_GROUP, change ? { count, seen, change } : { count, seen });
}

/**
 * Call this after `held` was changed. The service keeps its number of replicas, within the new bounds, even
 * if that number was fixed until now. A service that had no replicas begins at its minimum.
 */
export function keepAutoscaleCount(state: State, held: Service): void {
  const after = readService(state.table, held.id);
  if (!after?.autoscale) return;
  const before = isStopped(held) || whyNotAutoscalable(after.spec) !== null ? 0 : held.slots.length;
  const count = clampReplicas(after.autoscale, before);
  if (count !== after.autoscale.count) writeAutoscaleCount(state, held.id, count);
}
