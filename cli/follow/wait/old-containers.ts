/**
 * Waits for the end of containers that were replaced or removed. Scripts for Compose expect that no old code
 * runs after a command.
 */

import type { Context } from '../../connection/context.ts';
import { detachable } from './detachable.ts';
import { pollAgentUntil } from './look.ts';

const LIMITS = { timeoutMs: 600_000, everyMs: 250 };

/** The change has succeeded by now, so a container that outlasts the wait gets only a note. */
export async function untilOldEnded(
  context: Context,
  services: readonly { id: string; service: string }[],
): Promise<void> {
  for (const { id, service } of services) {
    const look = async () => (await context.call('GET /stopping/:id', { params: { id } })).data;
    const hosts = await detachable(context, () => pollAgentUntil(look, (left) => left.length === 0, LIMITS));
    if (hosts.length > 0)
      context.tell(`note: old containers of ${service} are still stopping on ${hosts.join(', ')}`);
  }
}
