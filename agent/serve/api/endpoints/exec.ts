/** Runs a command in a task's container. An error before it starts is an ordinary HTTP error. */
import { z } from 'zod';
import { remoteExec } from '../../../between/calls/exec.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import type { ApiRequest } from '../../requests/handler.ts';
import { beginTaskSession, type SessionContext } from '../session.ts';

export const terminalSizeShape = z.strictObject({
  columns: z.number().int().min(0).max(65_535),
  rows: z.number().int().min(0).max(65_535),
});
const execBody = z.strictObject({
  target: z.string().min(1),
  command: z.array(z.string()).min(1, 'specify a command to run'),
  env: z.array(z.string().regex(/^[^=]+=/, 'write an environment variable as NAME=value')).default([]),
  workingDir: z.string().optional(),
  user: z.string().optional(),
  tty: z.boolean().default(false),
  input: z.boolean().default(false),
  size: terminalSizeShape.optional(),
});

export function beginExec(request: ApiRequest<SessionContext>): Promise<ExecSession> {
  const { target, ...options } = validateBody(execBody, request.body);
  return beginTaskSession(request, target, {
    here: (engine, container) => engine.exec(container, options),
    there: (stream, container, peer) => remoteExec(stream, container, options, peer),
  });
}
