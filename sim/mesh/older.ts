/**
 * Lets hosts behave like the previous version: they keep and pass on kinds of rows that they do not know, but
 * never read or write them. These hosts run today's core, and the new kinds are hidden during each turn. A
 * new kind needs a line here until the release after next.
 */

import type { Message } from '../../protocol/message.ts';
import { KINDS } from '../../protocol/records/index.ts';
import type { State } from '../../protocol/state.ts';

/** Kinds that simulated older hosts do not know, each with a function that keeps such a host from writing them. */
const NEWER: Record<string, (state: State) => void> = {
  confirmation: (state) => {
    state.gossip.nextCollectAt = Number.POSITIVE_INFINITY;
  },
  /** no service of these meshes has volumes (see plan.ts) */
  copy: () => undefined,
  volume: () => undefined,
  hostname: () => undefined,
  /** an older host does not say that it does duties, so it gets none */
  duty: () => undefined,
  /** only hosts with an overlay network write leases, and the previous version has none (see mesh.ts) */
  lease: () => undefined,
  /** only hosts of level 2 revoke keys (see protocol/gossip/revoke.ts) */
  revocation: () => undefined,
  /** no service of these meshes asks for standby copies */
  standby: () => undefined,
  /** an older host holds no readable watermark, so none ends a service there */
  watermark: () => undefined,
};

export const NEWER_KINDS: readonly string[] = Object.keys(NEWER);

/** A message as an older host sends or reads it, without newer fields. */
export const asOlderSays = (message: Message): Message =>
  message.type === 'pong' ? { type: 'pong', token: message.token } : message;

/** Runs one turn of an older host's core. */
export function asOlder<T>(run: () => T, state?: State): T {
  const kinds: Record<string, unknown> = KINDS;
  const hidden = NEWER_KINDS.map((name) => [name, kinds[name]] as const);
  if (state) for (const prevent of Object.values(NEWER)) prevent(state);
  for (const [name] of hidden) delete kinds[name];
  try {
    return run();
  } finally {
    for (const [name, kind] of hidden) kinds[name] = kind;
  }
}
