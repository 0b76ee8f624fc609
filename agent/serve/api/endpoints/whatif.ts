/**
 * Endpoints that tell what would happen to tasks: after the loss or a change of hosts, a restart, or a move
 * of data.
 */
import { z } from 'zod';
import { chooseRestoreHost } from '../../../../protocol/auction/placement/lost-data.ts';
import type { ChangePlan } from '../../../../protocol/base/contract/change-plans.ts';
import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import type { State } from '../../../../protocol/base/state.ts';
import {
  dryRunAvailability,
  dryRunRestart,
  dryRunVolumeHomes,
} from '../../../../protocol/control/commands/change-plan.ts';
import { dryRunDrainMoves, dryRunMove } from '../../../../protocol/control/commands/data-plans.ts';
import { whatIfScenarios } from '../../../../protocol/control/whatif/answer.ts';
import { findHost } from '../../../../protocol/model/services/find.ts';
import { askWhatIf, type WhatIfContext } from '../../../data/standby/whatif.ts';
import { findServiceOrSlot } from '../../../features/gather/containers.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, type ApiRequest, memberOf, readState } from '../../requests/handler.ts';
import { volumeHost } from './volume-data.ts';

const hostNames = z.array(z.string().min(1).max(253)).max(1_000).optional();
const whatIfBody = z.strictObject({ lose: hostNames, drain: hostNames });
const availabilityBody = z.strictObject({ availability: z.enum(['active', 'pause']) });
const moveBody = z.strictObject({ to: z.string().min(1) });
// The other keys of a restore choose its backup, which changes nothing for the tasks.
const restoreBody = z.object({ host: z.string().min(1).optional() });

const planned = async (request: ApiRequest, plan: (state: State) => ChangePlan | Failure) => ({
  data: orFail(readState(request, plan)),
});

export const whatIfEndpoints = {
  'POST /whatif': async (request) => {
    const { lose = [], drain = [] } = validateBody(whatIfBody, request.body ?? {});
    const questions = orFail(readState(request, (state) => whatIfScenarios(state, lose, drain)));
    return { data: await askWhatIf(memberOf(request), questions) };
  },
  'POST /tasks/:task/restart/plan': (request) =>
    planned(request, (state) => {
      const { service, slot } = orFail(findServiceOrSlot(state, request.params['task'] ?? ''));
      return dryRunRestart(state, service, slot);
    }),
  'POST /hosts/:host/availability/plan': (request) =>
    planned(request, (state) => {
      const host = orFail(findHost(state, request.params['host'] ?? ''));
      return dryRunAvailability(state, {
        command: 'setAvailability',
        host,
        ...validateBody(availabilityBody, request.body),
      });
    }),
  'POST /volumes/:volume/move/plan': (request) =>
    planned(request, (state) => {
      const host = orFail(findHost(state, validateBody(moveBody, request.body).to));
      const volume = request.params['volume'] ?? '';
      return dryRunMove(state, [volume], volumeHost(state, volume, 'read'), host);
    }),
  'POST /hosts/:host/drain/plan': (request) =>
    planned(request, (state) =>
      dryRunDrainMoves(state, orFail(findHost(state, request.params['host'] ?? ''))),
    ),
  'POST /volumes/:volume/restore/plan': (request) =>
    planned(request, (state) => {
      const { host } = validateBody(restoreBody, request.body ?? {});
      const volume = request.params['volume'] ?? '';
      const chosen =
        host === undefined ? (chooseRestoreHost(state, volume) ?? state.self) : findHost(state, host);
      return dryRunVolumeHomes(state, new Map([[volume, orFail(chosen)]]));
    }),
} satisfies Partial<ApiHandlers<WhatIfContext>>;
