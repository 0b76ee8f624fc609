/** Tells which containers of a simulated engine write a volume. */

import type { ContainerPlan, VolumeWriterContainer } from '../../protocol/base/engine.ts';
import { CLAIM_LABEL } from '../../protocol/base/formats/labels.ts';
import { volumeWriterFromLabels } from '../../protocol/model/volumes/writers.ts';
import { volumesWrittenByPlan } from '../../protocol/model/volumes/written.ts';
import type { Driver, EngineModel } from './model.ts';

export const runningPlans = ({ containers }: EngineModel): ContainerPlan[] =>
  [...containers.values()].flatMap(({ plan, seen }) => (seen.state === 'running' ? plan : []));

export const writingPlans = ({ containers }: EngineModel): ContainerPlan[] =>
  [...containers.values()].flatMap(({ plan, seen, isFenced }) =>
    seen.state === 'running' && !isFenced ? plan : [],
  );

/** Lists the writers as the driver does before a start: running containers, and starts that are under way. */
export const writersBeside = (engine: EngineModel, driver: Driver, own: string): VolumeWriterContainer[] =>
  [...driver.underWay, ...runningPlans(engine)]
    .filter(({ name }) => name !== own)
    .map((plan) =>
      volumeWriterFromLabels(
        plan.name,
        plan.image,
        { ...plan.labels, [CLAIM_LABEL]: plan.claim },
        volumesWrittenByPlan(plan),
      ),
    );

/**
 * Records the other writers of a container's volumes in the moment of its start. An overlap may be too short
 * for a later look.
 */
export function noteOverlaps(engine: EngineModel, started: ContainerPlan): void {
  for (const volume of volumesWrittenByPlan(started))
    for (const other of runningPlans(engine))
      if (volumesWrittenByPlan(other).includes(volume)) engine.overlaps.push({ volume, started, other });
}
