/**
 * The endpoint of `shoal compose down`: checks everything first, then stops the services, waits for their
 * end, and removes them.
 */

import { z } from 'zod';
import { silentHostsWithTasks } from '../../../../protocol/auction/start-order/stopping.ts';
import type { ComposeDownPlan } from '../../../../protocol/base/contract/stacks.ts';
import { restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import { shoalCommand } from '../../../../protocol/base/text/shell-word.ts';
import { planComposeDown } from '../../../../protocol/control/down/plan.ts';
import { refuseStackAccess } from '../../../../protocol/control/users/host-access.ts';
import { stackServices } from '../../../../protocol/model/services/find.ts';
import { volumeInfo } from '../../../../protocol/views/queries/volumes.ts';
import { ApiError } from '../../../base/api-error.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';
import { confirmationIn } from '../../requests/query.ts';
import { stopServicesAndWait } from './stacks.ts';
import { refuseUndeletableVolume, type VolumeParts } from './volumes.ts';

const names = z.array(z.string().min(1));
const downBody = z.strictObject({
  services: names.nullable(),
  inFile: names.optional(),
  removeOrphans: z.boolean().optional(),
  deleteVolumes: z.boolean().optional(),
  volumes: names.optional(),
  dryRun: z.boolean().optional(),
});

export const composeDownEndpoints = {
  'POST /stacks/:stack/down': async (request) => {
    const stack = request.params['stack'] ?? '';
    const { user } = request.caller;
    const deployer = restrictedUser(user);
    if (deployer) orFail(refuseStackAccess(deployer, stack));
    const body = validateBody(downBody, request.body);
    const { confirm } = confirmationIn(request.query);
    const plan = orFail(readState(request, (state) => planComposeDown(state, stack, body, user, confirm)));
    const doomed = readState(request, (state) => plan.deleted.map(({ name }) => volumeInfo(state, name)));
    await Promise.all(doomed.map((volume) => refuseUndeletableVolume(request, volume)));
    return body.dryRun || plan.removed.length === 0 ? { data: plan } : remove(request, stack, plan);
  },
} satisfies Partial<ApiHandlers<VolumeParts>>;

async function remove(request: ApiRequest, stack: string, plan: ComposeDownPlan) {
  const { removed } = plan;
  const services = () =>
    readState(request, (state) => stackServices(state, stack)).filter(({ name }) => removed.includes(name));
  if (!(await stopServicesAndWait(request, stack, services)))
    throw new ApiError(
      'TIMED_OUT',
      `the containers of ${stack} have not ended in time, so its services are stopped but not removed: see \`${shoalCommand('ps', `stack:${stack}`)}\`, and repeat the command`,
    );
  const silent = services().flatMap((one) => readState(request, (state) => silentHostsWithTasks(state, one)));
  const answer = await runAuthorizedCommand<Pick<ComposeDownPlan, 'notes' | 'findings'>>(request, {
    command: 'removeServices',
    services: removed,
    ...confirmationIn(request.query),
  });
  const { notes, findings } = answer.data;
  return { ...answer, data: { ...plan, mayRunOn: [...new Set(silent)], notes, findings } };
}
