/** Writes the commands with which this machine retires a host over ssh, and reaches the mesh afterwards. */

import type { HostInfo, PingInfo } from '../../../protocol/base/contract/api.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { CommandError, isOfKind } from '../../base/failure.ts';
import { createClient } from '../client/client.ts';
import type { Context } from '../context.ts';
import { readSshAddress } from '../ssh/address.ts';
import { sshTransport } from '../ssh/transport.ts';
import { likelyLogin } from './operators.ts';
import { readContexts } from './store.ts';
import { CONTEXT_CONNECT_SECONDS } from './transport.ts';

async function savedLogins(context: Context): Promise<{ own: PingInfo; logins: string[] }> {
  const own = (await context.call('GET /ping', {})).data;
  const saved = readContexts(context.io.env).contexts.find(({ mesh }) => mesh === own.mesh);
  return { own, logins: saved?.hosts ?? [] };
}

/** Returns the first login at which one of these hosts answers. */
async function loginOf({ io }: Context, logins: string[], hosts: HostInfo[]): Promise<string | undefined> {
  for (const login of new Set(logins)) {
    const way = sshTransport(readSshAddress(login, 'the address'), io.env, CONTEXT_CONNECT_SECONDS);
    const asked = createClient(way).call('GET /ping', {});
    const answer = await asked.catch(() => null);
    way.close();
    if (hosts.some(({ id }) => id === answer?.data.id)) return login;
  }
  return undefined;
}

/**
 * Rethrows an error of `host rm` with a complete ssh command. The agent advises a bare `shoal leave`, which
 * only works on that host.
 */
export async function adviseLeave(context: Context, names: string[], error: unknown): Promise<never> {
  const { remote } = context;
  if (remote === null || !isOfKind(error, 'live-host')) throw error;
  const answers = await Promise.all(
    names.map((host) => context.call('GET /hosts/:host', { params: { host } })),
  );
  const live = answers
    .map(({ data }) => data)
    .filter(({ state }) => state === 'alive' || state === 'suspect');
  const host = live.find(({ self }) => self) ?? live[0];
  if (!host) throw error;
  const { logins } = await savedLogins(context);
  const login = (await loginOf(context, [remote, ...logins], [host])) ?? likelyLogin(remote, host);
  const advice = `run \`${shoalCommand('-H', login, 'leave')}\``;
  const message = host.self
    ? `you are connected to ${host.name}, which cannot remove itself: ${advice}`
    : `host ${host.name} is alive: ${advice}, or add --force to remove it anyway`;
  throw new CommandError({ code: error.code, kind: error.kind, message });
}

/** Returns a note if the saved context reaches no operator host but the one in use. */
export async function successorNote(context: Context): Promise<string | null> {
  if (context.remote === null) return null;
  const { own, logins } = await savedLogins(context);
  if (logins.length === 0) return null;
  const { data } = await context.call('GET /hosts', {});
  // Only workers have `confirmed`.
  const others = data.filter(({ id, state, confirmed }) => id !== own.id && state === 'alive' && !confirmed);
  const [next] = others;
  if (!next || (await loginOf(context, logins, others))) return null;
  const login = likelyLogin(context.remote, next);
  return `this machine has no login for another operator host: run \`${shoalCommand('context', 'add', login)}\` to use ${next.name}`;
}
