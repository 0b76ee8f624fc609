/** Connects a client to a TCP port of a task's container (rule A13). */
import { z } from 'zod';
import type { ForwardPlan } from '../../../../protocol/base/contract/sessions.ts';
import { findService } from '../../../../protocol/model/services/find.ts';
import { hasVolumes, writesData } from '../../../../protocol/model/volumes/of-slot.ts';
import { remoteSession } from '../../../between/calls/exec.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { withinLimit } from '../../../features/forward/limit.ts';
import { answerOnly, connectTo } from '../../../features/forward/session.ts';
import { findRunning } from '../../../features/gather/containers.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type Request, read } from '../../requests/handler.ts';
import { recordOnce } from '../scope.ts';
import { beginIn, type InSession } from '../session.ts';

const forwardBody = z.strictObject({
  target: z.string().min(1),
  port: z.number().int().min(1).max(65_535),
  dryRun: z.boolean().default(false),
});

export async function beginForward(request: Request<InSession>): Promise<ExecSession> {
  const { target, ...options } = readBody(forwardBody, request.body);
  const { task, hostId, serviceId } = orFail(read(request, (state) => findRunning(state, target)));
  const service = orFail(read(request, (state) => findService(state, serviceId)));
  const session = await withinLimit(() =>
    beginIn(request, target, {
      here: (engine, container) => connectTo(engine, container, options),
      there: (stream, container, peer) => remoteSession(stream, 'forward', { container, ...options }, peer),
    }),
  );
  if (options.dryRun) {
    session.close();
    const plan: ForwardPlan = { target: hasVolumes(service) || writesData(service) ? task : target };
    return answerOnly(JSON.stringify(plan));
  }
  const detail = String(options.port);
  recordOnce(request, {
    kind: 'task.forwarded',
    task,
    host: hostId,
    service: service.name,
    serviceId,
    detail,
  });
  return session;
}
