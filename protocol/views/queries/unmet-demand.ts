/** The services that have needed more replicas for a while and got none, as the duty `autoscale` has stored them. */

import { integer, list, nullable, object, text } from '../../base/wire/shape.ts';
import type { Service } from '../../model/services/read.ts';
import type { Remembered } from '../../rows/records/duty.ts';

export const MAX_UNMET = 50;
export const UNMET_LENGTH = 400;

/** `service`: its id; `why`: what the hosts lack, or null if the service is at its `max` */
const unmet = object({
  service: text(80),
  count: integer(),
  max: integer(),
  why: nullable(text(UNMET_LENGTH)),
});
export type Unmet = ReturnType<typeof unmet>;

export const UNMET_DEMAND: Remembered<Unmet[]> = { type: 'autoscale', shape: list(unmet, MAX_UNMET) };

/** An entry ends with the count or the bounds that it was made for. */
export const unmetAmong = (all: readonly Unmet[], { id, autoscale }: Service): Unmet | undefined =>
  all.find(
    ({ service, count, max }) => service === id && count === autoscale?.count && max === autoscale.max,
  );
