/** Copies files from and to a task's container, as tar archives. */
import { z } from 'zod';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { remoteContainerCopy } from '../../../features/copy/call.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import type { ApiRequest } from '../../requests/handler.ts';
import { beginTaskSession, type SessionContext } from '../session.ts';

const copyBody = z.strictObject({
  target: z.string().min(1),
  action: z.enum(['look', 'read', 'write']),
  path: z.string().max(4_096).startsWith('/', 'a path in a container must begin with a slash'),
});

export function beginContainerCopy(request: ApiRequest<SessionContext>): Promise<ExecSession> {
  const { target, ...options } = validateBody(copyBody, request.body);
  return beginTaskSession(request, target, {
    here: (engine, container) => engine.copy(container, options),
    there: (stream, container, peer) => remoteContainerCopy(stream, container, options, peer),
  });
}
