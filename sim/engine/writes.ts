/** Models the content of volumes, so that checks can tell whether one copy has all that another one has. */

import type { ContainerPlan } from '../../protocol/base/engine.ts';
import { volumesWrittenByPlan } from '../../protocol/model/volumes/written.ts';
import type { EngineModel } from './model.ts';

/**
 * The number of writes by each container. A copy shares this value with its source, so it is never changed.
 */
export type Writes = ReadonlyMap<string, number>;

export const writesIn = ({ writes }: EngineModel, volume: string): Writes => writes.get(volume) ?? new Map();

/** Lets a container write once to each of its volumes. */
export function write(engine: EngineModel, plan: ContainerPlan): void {
  for (const volume of volumesWrittenByPlan(plan)) {
    const before = writesIn(engine, volume);
    const writer = `${plan.name} in ${volume}`;
    engine.writes.set(volume, new Map(before).set(writer, (before.get(writer) ?? 0) + 1));
  }
}

export const hasAll = (copy: Writes, other: Writes): boolean =>
  [...other].every(([writer, count]) => (copy.get(writer) ?? 0) >= count);
