/** Keeps a deploy from ending the restarts of a program that exits with code 0 on purpose (rule C11). */

import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { specifiedSlots } from '../../auction/slots/slots.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { isDeclaredJob } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { scheduleOf } from '../../model/services/schedule.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

const finishesByDefault = (spec: ServiceSpec): boolean => spec.Labels?.[DONE_ON_EXIT_LABEL] === 'true';

const isRestartedAfterSuccess = (state: State, service: Service): boolean =>
  specifiedSlots(state, service)
    .flatMap((slot) => wantedVersionClaims(state, service, slot))
    .some(({ body }) => (body.lastExit?.cleanEnds ?? 0) > 0);

export const cleanExitsGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    if (!held || finishesByDefault(held.spec) || !finishesByDefault(spec)) return null;
    if (isDeclaredJob(spec) || scheduleOf(spec.TaskTemplate) || !isRestartedAfterSuccess(state, held))
      return null;
    return 'it has been restarted after exit code 0, which ends without `restart`: write `restart: always` to keep that, or `restart: on-failure` to let it finish';
  });
