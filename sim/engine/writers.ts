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

/** Like Docker, this includes the volumes of `volumes_from`. */
function volumesMountedBy(engine: EngineModel, plan: ContainerPlan): string[] {
  const from = plan.options.HostConfig?.['VolumesFrom'];
  const lenders = (Array.isArray(from) ? from : []).flatMap((name) => engine.containers.get(name) ?? []);
  const borrowed = lenders.flatMap((lender) => [
    ...volumesMountedBy(engine, lender.plan),
    ...(lender.seen.unnamed ?? []).map(({ volume }) => volume),
  ]);
  return [...volumesWrittenByPlan(plan), ...borrowed];
}

/** Lists the writers as the driver does before a start: running containers, and starts that are under way. */
export const writersBeside = (engine: EngineModel, driver: Driver, own: string): VolumeWriterContainer[] =>
  [...driver.underWay, ...runningPlans(engine)]
    .filter(({ name }) => name !== own)
    .map((plan) =>
      volumeWriterFromLabels(
        plan.name,
        plan.image,
        { ...plan.labels, [CLAIM_LABEL]: plan.claim },
        volumesMountedBy(engine, plan),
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
