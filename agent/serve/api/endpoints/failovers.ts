/** Endpoints that fail a stack over, and keep or undo that. */

import { z } from 'zod';
import type { FailoverPlan } from '../../../../protocol/base/contract/failovers.ts';
import { CONFIRM_ALL } from '../../../../protocol/base/failures/consent.ts';
import {
  planKeepFailover,
  planUndoFailover,
} from '../../../../protocol/control/commands/volumes/after-failover.ts';
import { planFailover } from '../../../../protocol/control/commands/volumes/failover.ts';
import { volumeHome } from '../../../../protocol/model/volumes/home.ts';
import { switchedStackProgress } from '../../../../protocol/views/release/switched-stack.ts';
import { ApiError } from '../../../base/api-error.ts';
import { type GivenUpContext, markGivenUpBackups } from '../../../data/restore/given-up.ts';
import { askStandbyTimes } from '../../../data/standby/ask.ts';
import { failOverByHand } from '../../../data/standby/fail-over.ts';
import type { StandbyContext } from '../../../data/standby/open.ts';
import { askVolumes } from '../../../data/volumes/call-volumes.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../../features/inputs/worker.ts';
import type { ApiAnswer } from '../../../loop/core.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';

const LOOK_MS = 5_000;
const wish = { action: z.enum(['start', 'keep', 'undo']).optional(), to: z.string().min(1).optional() };
const planQuery = z.object(wish);
const failoverBody = z.strictObject({ ...wish, force: z.boolean().optional() });
const stackIn = (request: ApiRequest): string => request.params['stack'] ?? '';

export const failoverEndpoints = {
  'GET /failovers/:stack': async (request) => ({
    data: readState(request, (state) =>
      switchedStackProgress(state, stackIn(request), request.query.get('volumes')?.split(',')),
    ),
  }),
  'GET /failovers/:stack/plan': async (request) => {
    const { action, to } = validateBody(planQuery, Object.fromEntries(request.query));
    const stack = stackIn(request);
    if (action === 'keep')
      return { data: orFail(readState(request, (state) => planKeepFailover(state, stack))) };
    if (action === 'undo')
      return { data: orFail(readState(request, (state) => planUndoFailover(state, stack))).plan };
    return { data: (await planStart(request, to)).plan };
  },
  'POST /failovers/:stack': async (request) => {
    const { action, to, force = false } = validateBody(failoverBody, request.body);
    refuseOnWorker(memberOf(request));
    if (action === 'keep')
      return runAuthorizedCommand(request, { command: 'keepFailover', stack: stackIn(request) });
    return action === 'undo' ? undo(request, force) : start(request, to, force);
  },
} satisfies Partial<ApiHandlers<StandbyContext & GivenUpContext>>;

async function planStart(request: ApiRequest<StandbyContext>, to: string | undefined) {
  const times = await askStandbyTimes(memberOf(request));
  return orFail(readState(request, (state) => planFailover(state, stackIn(request), to, times)));
}

/** If this breaks off, the same request fails the remaining volumes over. */
async function start(
  request: ApiRequest<StandbyContext>,
  to: string | undefined,
  isForced: boolean,
): Promise<ApiAnswer<FailoverPlan>> {
  const { plan, steps } = await planStart(request, to);
  if (plan.danger !== null && !isForced)
    throw new ApiError('BUSY', `this failover needs --force: ${plan.danger}`);
  const { name: caller, user } = request.caller;
  let last = {};
  for (const { volume, host, isResume } of steps) {
    // The volume may be there already: a failover takes along all volumes that were copied in the same pause.
    const isThere = readState(request, (state) => volumeHome(state, volume) === host);
    if (isResume)
      last = await runAuthorizedCommand(request, {
        command: 'useVolume',
        volume,
        host,
        isThere,
        confirm: CONFIRM_ALL,
      });
    else if (!isThere)
      last = await failOverByHand(memberOf(request), {
        command: 'takeOver',
        volume,
        host,
        isForced,
        caller,
        user,
      });
  }
  return { ...last, data: plan };
}

async function undo(
  request: ApiRequest<StandbyContext & GivenUpContext>,
  isForced: boolean,
): Promise<ApiAnswer<FailoverPlan>> {
  const stack = stackIn(request);
  const { asides, copies } = orFail(readState(request, (state) => planUndoFailover(state, stack)));
  const names = [...asides.map(({ name }) => name), ...copies];
  const [asked] = await askVolumes(memberOf(request), [asides[0]!.host], LOOK_MS, names, {
    isMeasured: false,
  });
  if (!asked || !('answer' in asked))
    throw new ApiError('UNREACHABLE', `the host of ${names[0]} does not answer: try again when it is back`);
  const missing = names.find((name) => !asked.answer.some((found) => found.name === name));
  if (missing) throw new ApiError('NOT_FOUND', `${missing} is missing on its host: is its disk mounted?`);
  const answer = await runAuthorizedCommand<FailoverPlan>(request, {
    command: 'undoFailover',
    stack,
    isForced,
  });
  const volumes = answer.data.volumes.map(({ name }) => name);
  const notes = [...answer.data.notes, ...(await markGivenUpBackups(memberOf(request), volumes))];
  return { ...answer, data: { ...answer.data, notes } };
}
