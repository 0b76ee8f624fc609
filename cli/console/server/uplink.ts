/**
 * Shares one stream of the state among all tabs. Without a tab the console has no connection to any agent.
 */
import type { StateStreamLine } from '../../../protocol/base/contract/state.ts';
import { applyStateChange } from '../../../protocol/base/formats/state.ts';
import { CommandError } from '../../base/failure.ts';
import type { Link, ToPage } from '../messages.ts';
import type { Agent } from './agents.ts';
import { type ActiveAgent, type Follower, follow } from './follow.ts';

/** Switches the hosts of `npm start` off and on. */
export interface Plugs {
  list(): Record<string, boolean>;
  set(host: string, isOn: boolean): Promise<void>;
}

export interface Settings {
  /** in the order in which they are tried */
  agents: readonly Agent[];
  mesh: string;
  isReadOnly: boolean;
  plugs?: Plugs;
  /** prints a line for the operator */
  tell(line: string): void;
}

export interface Uplink {
  /** Sends the link and the state to a tab, now and at each change. Returns the function that ends this. */
  join(send: (message: ToPage) => void): () => void;
  /** Throws CommandError while no agent answers. */
  serving(): ActiveAgent;
  /** Sends the link again, after a change of `plugs`. */
  announce(): void;
}

type Status = Pick<Link, 'status' | 'host' | 'downSinceMs' | 'reason' | 'user'>;
const CONNECTING: Status = { status: 'connecting', host: null, downSinceMs: null, reason: null };

export function createUplink({ agents, mesh, isReadOnly, plugs, tell }: Settings): Uplink {
  const tabs = new Set<(message: ToPage) => void>();
  let stop = new AbortController();
  let status = CONNECTING;
  let last: { serving: ActiveAgent; whole: StateStreamLine; atMs: number } | undefined;
  let preferred = agents[0];

  const link = (): ToPage => ({
    type: 'link',
    link: { ...status, isReadOnly: isReadOnly || status.user?.role === 'read', plugs: plugs?.list() ?? null },
  });
  const broadcast = (message: ToPage): void => {
    for (const send of tabs) send(message);
  };
  const announce = (next = status): void => {
    status = next;
    broadcast(link());
  };

  const follower: Follower = {
    heard(serving, line, user) {
      const { freshness, change } = line;
      const before = line.snapshot ?? last?.whole.snapshot;
      if (!before) return;
      const snapshot = change ? applyStateChange(before, change) : before;
      last = { serving, whole: { snapshot, freshness }, atMs: Date.now() };
      broadcast({ type: 'state', line });
      if (serving.agent !== preferred) tell(`the console has switched to ${freshness.host}`);
      preferred = serving.agent;
      if (status.status !== 'up') announce({ ...CONNECTING, status: 'up', host: freshness.host, user });
    },
    missed(fault) {
      const reason = fault ?? `${status.host ?? preferred?.name} is not responding`;
      const downSinceMs = status.downSinceMs ?? last?.atMs ?? Date.now();
      if (reason !== status.reason) announce({ ...status, status: 'down', downSinceMs, reason });
    },
  };

  return {
    join(send) {
      tabs.add(send);
      if (last) send({ type: 'state', line: last.whole });
      send(link());
      if (tabs.size === 1) {
        stop = new AbortController();
        const order = agents.toSorted((a, b) => Number(b === preferred) - Number(a === preferred));
        follow(order, mesh, follower, stop.signal);
      }
      return () => {
        if (!tabs.delete(send) || tabs.size > 0) return;
        stop.abort();
        [status, last] = [CONNECTING, undefined];
      };
    },
    serving() {
      if (status.status === 'up' && last) return last.serving;
      throw new CommandError({ code: 'UNREACHABLE', message: 'Nothing was sent, since no host answers.' });
    },
    announce,
  };
}
