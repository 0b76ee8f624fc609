/**
 * Limits the forwarded connections of this agent, both those that it relays and those that end here
 * (rule A13).
 */
import { MAX_FORWARDED_CONNECTIONS } from '../../../protocol/base/contract/sessions.ts';
import { ApiError } from '../../base/api-error.ts';
import type { ExecOutput, ExecSession } from '../../drivers/engine/engine.ts';

const open = new Set<symbol>();

/** Counts a session until it is closed or its output has ended. Throws ApiError at the limit. */
export async function withPortForwardLimit(begin: () => Promise<ExecSession>): Promise<ExecSession> {
  if (open.size >= MAX_FORWARDED_CONNECTIONS)
    throw new ApiError(
      'UNREACHABLE',
      `the agent already forwards ${MAX_FORWARDED_CONNECTIONS} connections, which is its limit: close some of them`,
    );
  const ticket = Symbol();
  open.add(ticket);
  const session = await begin().catch((error) => {
    open.delete(ticket);
    throw error;
  });
  async function* output(): AsyncIterable<ExecOutput> {
    try {
      yield* session.output;
    } finally {
      open.delete(ticket);
    }
  }
  const close = (): void => {
    open.delete(ticket);
    session.close();
  };
  return { ...session, output: output(), close };
}
