/** Connects a client to a TCP port of a task's container (rule A13). */
import { z } from 'zod';
import type { PortForwardPlan } from '../../../../protocol/base/contract/sessions.ts';
import { findService } from '../../../../protocol/model/services/find.ts';
import { hasVolumes, writesData } from '../../../../protocol/model/volumes/of-slot.ts';
import { remoteExecSession } from '../../../between/calls/exec.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { withPortForwardLimit } from '../../../features/forward/limit.ts';
import { connectToContainer, textSession } from '../../../features/forward/session.ts';
import { findRunningContainer } from '../../../features/gather/containers.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiRequest, readState } from '../../requests/handler.ts';
import { recordEventOnce } from '../scope.ts';
import { beginTaskSession, type SessionContext } from '../session.ts';

const forwardBody = z.strictObject({
  target: z.string().min(1),
  port: z.number().int().min(1).max(65_535),
  dryRun: z.boolean().default(false),
});

export async function beginPortForward(request: ApiRequest<SessionContext>): Promise<ExecSession> {
  const { target, ...options } = validateBody(forwardBody, request.body);
  const { task, hostId, serviceId } = orFail(
    readState(request, (state) => findRunningContainer(state, target)),
  );
  const service = orFail(readState(request, (state) => findService(state, serviceId)));
  const session = await withPortForwardLimit(() =>
    beginTaskSession(request, target, {
      here: (engine, container) => connectToContainer(engine, container, options),
      there: (stream, container, peer) =>
        remoteExecSession(stream, 'forward', { container, ...options }, peer),
    }),
  );
  if (options.dryRun) {
    session.close();
    const plan: PortForwardPlan = { target: hasVolumes(service) || writesData(service) ? task : target };
    return textSession(JSON.stringify(plan));
  }
  const detail = String(options.port);
  recordEventOnce(request, {
    kind: 'task.forwarded',
    task,
    host: hostId,
    service: service.name,
    serviceId,
    detail,
  });
  return session;
}
