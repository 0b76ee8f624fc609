/** Waits until a one-off command has ended, and reports why it does not start. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Envelope, HostState, TaskInfo } from '../../protocol/contract/api.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';
import { oneLine, span } from '../output/output.ts';

const POLL_MS = 250;
/** timeout for an agent that restarts, or for a host with free capacity */
const TIMEOUT_MS = 30_000;
/** a shorter wait is not reported, since another host may take the command at any moment */
const TELL_AFTER_MS = 2_000;

const GONE = new Set<HostState>(['failed', 'left', 'agent-down', 'stalled']);

type Seen = Envelope<TaskInfo[]>;

const failed = (message: string): CommandError => new CommandError({ code: 'NOT_RUNNING', message });

/** Returns the exit code, or undefined while the command runs. Throws if there will never be one. */
const endOf = ({ data, freshness }: Seen): number | undefined => {
  for (const { state, exitCode, message, host, hostId } of data) {
    if (exitCode === undefined)
      throw failed(
        `the agent of ${freshness.host} is too old for \`shoal run\`: upgrade it, or ask another host`,
      );
    if (exitCode === -1) throw failed(message ?? 'the exit code of the command is not known');
    if (exitCode !== null) return exitCode;
    const itsHost = freshness.hosts.find(({ id }) => id === hostId)?.state ?? 'left';
    if (state === 'lost' && GONE.has(itsHost))
      throw failed(`${host} was lost while the command ran there: it may have done only a part of its work`);
  }
  return undefined;
};

/** Asks for the task and ignores short failures, since a container goes on running while its agent restarts. */
const createLook = (context: Context, service: string): (() => Promise<Seen | undefined>) => {
  let answeredAt = performance.now();
  return async () => {
    try {
      const seen = await context.call('GET /tasks', { query: { service, all: true } });
      answeredAt = performance.now();
      return seen;
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (error.code === 'NOT_FOUND') throw failed('the command was removed before it ended');
      const isPassing = error.code === 'TIMED_OUT' || error.code === 'UNREACHABLE';
      if (!isPassing || performance.now() - answeredAt > TIMEOUT_MS) throw error;
      return undefined;
    }
  };
};

/** Returns the exit code of the command. */
export const awaitEnd = async (context: Context, service: string): Promise<number> => {
  const look = createLook(context, service);
  let openSince: number | undefined;
  let told: string | null = null;
  for (;;) {
    const seen = await look();
    const code = seen && endOf(seen);
    if (code !== undefined) return code;
    const open = seen?.data.find(({ state }) => state === 'pending');
    openSince = open ? (openSince ?? performance.now()) : undefined;
    const waitedMs = openSince === undefined ? 0 : performance.now() - openSince;
    const why = oneLine(open?.message ?? 'no host takes the command');
    if (waitedMs >= TIMEOUT_MS) throw failed(`the command has not started after ${span(waitedMs)}: ${why}`);
    if (waitedMs >= TELL_AFTER_MS && told !== why) {
      context.tell(`shoal: the command waits: ${why}`);
      told = why;
    }
    await sleep(POLL_MS);
  }
};
