/**
 * A service with `autoscale` has needed more replicas for five minutes, and got none. The duty `autoscale`
 * finds that out.
 */

import { shoalCommand } from '../../base/text/shell-word.ts';
import { integer, list, nullable, object, text } from '../../base/wire/shape.ts';
import type { Service } from '../../model/services/read.ts';
import { type DutyMemorySpec, readDuty } from '../../rows/records/duty.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';
import { MESH_SUBJECT } from './targets.ts';

export const MAX_UNMET_SCALE_UPS = 50;
export const MAX_UNMET_TEXT_LENGTH = 400;

/** `service`: its id; `why`: what the hosts lack, or null if the service is at its `max` */
const unmet = object({
  service: text(80),
  count: integer(),
  max: integer(),
  why: nullable(text(MAX_UNMET_TEXT_LENGTH)),
});
export type UnmetScaleUp = ReturnType<typeof unmet>;

export const AUTOSCALE_MEMORY: DutyMemorySpec<UnmetScaleUp[]> = {
  type: 'autoscale',
  shape: list(unmet, MAX_UNMET_SCALE_UPS),
};

/** An entry applies only while the service has the count and the maximum that it was recorded for. */
export const findUnmetScaleUp = (
  all: readonly UnmetScaleUp[],
  { id, autoscale }: Service,
): UnmetScaleUp | undefined =>
  all.find(
    ({ service, count, max }) => service === id && count === autoscale?.count && max === autoscale.max,
  );

/** Says that all replicas of a service are busy. No service has this maximum, so it is no unmet scale-up. */
export const overloadEntry = ({ id }: Service): UnmetScaleUp => ({
  service: id,
  count: 0,
  max: 0,
  why: null,
});

export const hasOverloadEntry = (all: readonly UnmetScaleUp[], { id }: Service): boolean =>
  all.some(({ service, max }) => service === id && max === 0);

export const cannotScaleUpProblem: ProblemCheck<ServiceReport> = ({ table }, { service }) => {
  const found =
    service.autoscale &&
    findUnmetScaleUp(readDuty(table, AUTOSCALE_MEMORY, MESH_SUBJECT)?.memory ?? [], service);
  if (!found) return null;
  const replicas = found.count === 1 ? 'its replica is' : `its ${found.count} replicas are`;
  return {
    kind: 'cannot-grow',
    severity: 'warning',
    text: `${service.name} needs ${found.why === null ? 'a higher max under autoscale' : 'another host'}: ${replicas} too busy`,
    cause: found.why ?? `max is ${found.max}`,
    done: null,
    command: shoalCommand('top', service.name),
  };
};
