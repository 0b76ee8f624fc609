/**
 * Sends requests to one host of a remembered mesh, and takes the next host when that one cannot be reached.
 */

import { messageOf, unreachable } from '../../base/failure.ts';
import { createClient } from '../client/client.ts';
import type { AgentTransport } from '../client/transport.ts';
import { readSshAddress } from '../ssh/address.ts';
import { MAX_SSH_CALLS, sshTransport } from '../ssh/transport.ts';
import { learnOperators, membersStamp, otherOperatorsAdvice } from './operators.ts';
import { changeContexts, type SavedContext } from './store.ts';

/** Shorter than with -H, since the context has other hosts to try. */
export const CONTEXT_CONNECT_SECONDS = 5;

export function contextTransport(
  context: SavedContext,
  env: NodeJS.ProcessEnv,
  tell: (line: string) => void,
): AgentTransport {
  const hosts = [...context.hosts];
  let way: AgentTransport | undefined;
  /** Concurrent requests share one search for a host. */
  let search: Promise<void> | undefined;
  let isClosed = false;
  let isMultiplexed = false;

  const open = async (address: string): Promise<AgentTransport> => {
    // Calls may still wait for their turn when the command has failed.
    if (isClosed) throw new Error('the command has ended');
    const seconds = hosts.length > 1 ? CONTEXT_CONNECT_SECONDS : undefined;
    const next = sshTransport(readSshAddress(address, `context ${context.name}:`), env, seconds);
    if (isMultiplexed) next.multiplex?.();
    try {
      const client = createClient(next);
      const { data, freshness } = await client.call('GET /ping', {});
      // The machine may have been given to another mesh since, which this command must not change.
      if (data.mesh !== context.mesh) throw new Error(`${next.name} is no longer a member of this mesh`);
      const stamp = membersStamp(freshness);
      if (stamp !== context.stamp)
        await learnOperators(client, address, Object.assign(context, { stamp }), env);
      return next;
    } catch (error) {
      next.close();
      throw error;
    }
  };

  const find = async (faults: string[]): Promise<void> => {
    for (const address of hosts.slice(0, hosts.length - faults.length)) {
      try {
        way = await open(address);
        if (faults.length > 0) tell(`note: using ${way.name}, since ${faults.join('; ')}`);
        if (faults.length > 0) prefer(env, context, address);
        return;
      } catch (error) {
        faults.push(messageOf(error));
        hosts.push(hosts.shift() ?? address);
      }
    }
    const why = faults.join('; ') || 'it has no hosts';
    throw unreachable(
      `no host of the context ${context.name} answers: ${why}; ${otherOperatorsAdvice(context)}`,
    );
  };

  const searchOnce = (faults: string[]): Promise<void> => {
    search ??= find(faults).finally(() => {
      search = undefined;
    });
    return search;
  };

  return {
    get name() {
      return way?.name ?? `the context ${context.name}`;
    },
    get options() {
      return way?.options ?? {};
    },
    maxCalls: MAX_SSH_CALLS,
    async ready() {
      if (!way) await searchOnce([]);
      const tried = way;
      try {
        await tried?.ready();
      } catch (error) {
        if (way === tried) {
          tried?.close();
          way = undefined;
          hosts.push(hosts.shift() ?? '');
        }
        if (!way) await searchOnce([messageOf(error)]);
        await way?.ready();
      }
    },
    multiplex() {
      isMultiplexed = true;
      way?.multiplex?.();
    },
    close() {
      isClosed = true;
      way?.close();
    },
  };
}

/** Moves the host that has answered to the front, for later commands. A failure to save that is ignored. */
function prefer(env: NodeJS.ProcessEnv, { name }: SavedContext, address: string): void {
  try {
    changeContexts(env, ({ contexts }) => {
      const hosts = contexts.find((one) => one.name === name)?.hosts ?? [];
      hosts.sort((a, b) => Number(b === address) - Number(a === address));
    });
  } catch {
    return;
  }
}
