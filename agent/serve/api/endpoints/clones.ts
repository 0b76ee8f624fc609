/** Endpoints for clones and drills. */
import { z } from 'zod';
import {
  CLONE_SOURCES,
  type CloneResult,
  DRILL_SOURCES,
  type DrillResult,
} from '../../../../protocol/base/contract/clones.ts';
import { stackNameFault } from '../../../../protocol/base/formats/stack-name.ts';
import { isDrillStack } from '../../../../protocol/base/words/clones.ts';
import { listDrills } from '../../../../protocol/views/clone/drills.ts';
import { ApiError } from '../../../base/api-error.ts';
import type { PlannedOperation } from '../../../between/operations/registry.ts';
import type { CloneStepContext } from '../../../data/clone/steps.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { refuseOnWorker } from '../../../features/inputs/worker.ts';
import type { ApiAnswer } from '../../../loop/core.ts';
import { type ApiHandlers, type ApiRequest, memberOf, readState } from '../../requests/handler.ts';

const names = z.array(z.string().min(1)).optional();
const choice = z.strictObject({ without: names, empty: names });
const cloneBody = choice.extend({ as: z.string(), from: z.enum(CLONE_SOURCES).default('live') });
const drillBody = choice.extend({
  from: z.enum(DRILL_SOURCES).optional(),
  check: z.record(z.string(), z.string().trim().min(1)).optional(),
  timeoutMs: z.number().int().min(1).max(86_400_000).optional(),
});

export const drillEndpoints = {
  'GET /drills': async (request) => ({ data: readState(request, listDrills) }),
} satisfies Partial<ApiHandlers>;

export function beginClone(request: ApiRequest<CloneStepContext>): PlannedOperation<ApiAnswer<CloneResult>> {
  const { as, ...wanted } = validateBody(cloneBody, request.body);
  const { stack = '' } = request.params;
  const fault = isDrillStack(as)
    ? `the name ${as} is reserved for drills; choose another`
    : stackNameFault(as);
  if (fault) throw new ApiError('BAD_REQUEST', fault);
  const member = memberOf(request);
  refuseOnWorker(member);
  return {
    title: `clone ${stack} as ${as}`,
    isCancellable: true,
    async run(report, signal) {
      const { makeClone, planCloneOrThrow: planOrThrow } = await import('../../../data/clone/make.ts');
      const work = { member, caller: request.caller.name, report, signal };
      return makeClone(work, stack, as, planOrThrow(member, stack, as, wanted));
    },
  };
}

export function beginDrill(request: ApiRequest<CloneStepContext>): PlannedOperation<ApiAnswer<DrillResult>> {
  const wanted = validateBody(drillBody, request.body ?? {});
  const { stack = '' } = request.params;
  const member = memberOf(request);
  refuseOnWorker(member);
  return {
    title: `drill ${stack}`,
    about: { action: 'drill', name: stack },
    isCancellable: true,
    async run(report, signal) {
      const { runDrill } = await import('../../../data/clone/drill.ts');
      return { data: await runDrill({ member, caller: request.caller.name, report, signal }, stack, wanted) };
    },
  };
}
