/** The endpoint of `shoal compose down`: checks everything first, then stops the services, waits for their end, and removes them. */
import { z } from 'zod';
import { silentAtWork } from '../../../../protocol/auction/start-order/stopping.ts';
import type { DownPlan } from '../../../../protocol/base/contract/stacks.ts';
import { limited } from '../../../../protocol/base/formats/rights.ts';
import { planDown } from '../../../../protocol/control/down/plan.ts';
import { refuseStack } from '../../../../protocol/control/users/host-access.ts';
import { membersOf } from '../../../../protocol/views/queries/stacks.ts';
import { volumeInfo } from '../../../../protocol/views/queries/volumes.ts';
import { ApiError } from '../../../base/api-error.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { command, type Handlers, type Request, read } from '../../requests/handler.ts';
import { endServices } from './stacks.ts';
import { type Parts, refuseUnreachable } from './volumes.ts';

const names = z.array(z.string().min(1));
const downBody = z.strictObject({
  services: names.nullable(),
  inFile: names.optional(),
  removeOrphans: z.boolean().optional(),
  deleteVolumes: z.boolean().optional(),
  volumes: names.optional(),
  dryRun: z.boolean().optional(),
});

export const down = {
  'POST /stacks/:stack/down': async (request) => {
    const stack = request.params['stack'] ?? '';
    const { user } = request.caller;
    const deployer = limited(user);
    if (deployer) orFail(refuseStack(deployer, stack));
    const body = readBody(downBody, request.body);
    const plan = orFail(read(request, (state) => planDown(state, stack, body, user)));
    const doomed = read(request, (state) => plan.deleted.map(({ name }) => volumeInfo(state, name)));
    await Promise.all(doomed.map((volume) => refuseUnreachable(request, volume)));
    return body.dryRun || plan.removed.length === 0 ? { data: plan } : remove(request, stack, plan);
  },
} satisfies Partial<Handlers<Parts>>;

async function remove(request: Request, stack: string, plan: DownPlan) {
  const { removed } = plan;
  const services = () =>
    read(request, (state) => membersOf(state, stack)).filter(({ name }) => removed.includes(name));
  if (!(await endServices(request, stack, services)))
    throw new ApiError(
      'TIMED_OUT',
      `the containers of ${stack} have not ended in time, so its services are stopped but not removed: see \`shoal ps stack:${stack}\`, and repeat the command`,
    );
  const silent = services().flatMap((one) => read(request, (state) => silentAtWork(state, one)));
  const answer = await command<Pick<DownPlan, 'notes' | 'findings'>>(request, {
    command: 'removeServices',
    services: removed,
  });
  const { notes, findings } = answer.data;
  return { ...answer, data: { ...plan, mayRunOn: [...new Set(silent)], notes, findings } };
}
