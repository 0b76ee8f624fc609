/**
 * Lets UDP clients of published ports follow their service (rule E3). Connection tracking keeps a flow on its first way for as long as
 * datagrams come, so flows that lead to no present task are deleted. All other flows stay with their task.
 */
import { networkInterfaces } from 'node:os';
import type { Entry } from '../../../protocol/network/overlay/entries.ts';
import { textOf } from '../../base/system/error-text.ts';
import { PORT_MARK } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { run } from '../../base/system/tools.ts';
import { deleteFlows, type Tuple } from './conntrack.ts';

export interface Flows {
  /** call this once the rules for `open` are loaded; `living`: tasks that may still answer; never throws */
  follow(open: readonly Entry[], living: readonly string[]): Promise<void>;
  /** one line if clients cannot follow */
  faults(): string[];
}

export function openFlows(log: Log): Flows {
  let before: readonly Entry[] = [];
  let fault: string | null = null;
  return {
    follow: async (open, living) => {
      const entries = open.filter(({ protocol }) => protocol === 'udp');
      const former = before;
      before = entries;
      try {
        if (entries.length + former.length > 0)
          await deleteStaleFlows(entries, living).catch(() => deleteByProgram(former, entries));
        fault = null;
      } catch (error) {
        const line = `long-lived UDP flows to published ports are not redirected when their tasks change: ${textOf(error)}`;
        if (line !== fault) log('warn', line);
        fault = entries.length > 0 ? line : null;
      }
    },
    faults: () => (fault === null ? [] : [fault]),
  };
}

/** Deletes the flows of tasks that have left their ports, for an agent that cannot use netlink. */
async function deleteByProgram(former: readonly Entry[], entries: readonly Entry[]): Promise<void> {
  await run('conntrack', ['--version']);
  const serving = new Set(entries.flatMap(({ to }) => to));
  const left = new Set(former.flatMap(({ to }) => to).filter((task) => !serving.has(task)));
  // `conntrack` fails when it finds no entry.
  await Promise.allSettled(
    [...left].map((task) => run('conntrack', ['--delete', '--proto', 'udp', '--reply-src', task])),
  );
}

function deleteStaleFlows(udp: readonly Entry[], living: readonly string[]): Promise<void> {
  const entries = new Map(udp.map((entry) => [entry.port, entry]));
  const own = new Set(
    Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address)),
  );
  const entryAt = ({ destination, destinationPort }: Tuple): Entry | undefined =>
    own.has(destination) || destination.startsWith('127.') ? entries.get(destinationPort) : undefined;
  // A task that is about to stop keeps its clients until another one can take them.
  const serves = ({ to, target, targets }: Entry, { source, sourcePort }: Tuple): boolean =>
    sourcePort === (targets?.[source] ?? target) && (to.length > 0 ? to : living).includes(source);
  return deleteFlows({ protocol: 'udp' }, ({ original, reply, mark }) => {
    const asked = entryAt(original);
    if (asked) return !serves(asked, reply);
    // The port is no longer published.
    if (mark === PORT_MARK) return true;
    // A task has sent first, and its source was masqueraded to the published port. The client's datagrams count as replies.
    const answered = entryAt(reply);
    return answered !== undefined && !serves(answered, original);
  });
}
