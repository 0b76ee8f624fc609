/**
 * Closes a connection that a newer connection to the same host has replaced. Running calls may finish first.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { MeshLink } from './links.ts';
import { UNICAST_PROTOCOL } from './outbox.ts';

/** Time for messages that are still under way. */
const LINGER_MS = 2_000;
/**
 * Timeout for an answer. A host that has changed its address or lost power never answers on its old
 * connection.
 */
const ANSWER_MS = 10_000;

/** Ends the connection once it carries no more calls, or its other end does not answer. */
export async function closeReplacedLink(old: MeshLink): Promise<void> {
  do await sleep(LINGER_MS, undefined, { ref: false });
  while (old.calls > 0 && (await isAnswering(old)));
  old.connection.abort(new Error('replaced by a newer connection'));
}

async function isAnswering({ connection }: MeshLink): Promise<boolean> {
  try {
    const stream = await connection.newStream([UNICAST_PROTOCOL], { signal: AbortSignal.timeout(ANSWER_MS) });
    await stream.close();
    return true;
  } catch {
    return false;
  }
}
