/**
 * Lets UDP clients of published ports follow their service (rule E3). Connection tracking keeps a flow on its
 * first way for as long as datagrams come, so flows that lead to no present task are deleted. All other flows
 * stay with their task.
 */
import { networkInterfaces } from 'node:os';
import type { IngressPort } from '../../../protocol/network/overlay/ingress-ports.ts';
import { errorText } from '../../base/system/error-text.ts';
import { MESH_PORT_FWMARK } from '../../base/system/link-names.ts';
import type { Log } from '../../base/system/log.ts';
import { execTool } from '../../base/system/tools.ts';
import { deleteFlows, type FlowTuple } from './conntrack.ts';

export interface UdpFlowCleaner {
  /** call this once the rules for `open` are loaded; `living`: tasks that may still answer; never throws */
  follow(open: readonly IngressPort[], living: readonly string[]): Promise<void>;
  /** one line if clients cannot follow */
  faults(): string[];
}

export function openUdpFlowCleaner(log: Log): UdpFlowCleaner {
  let before: readonly IngressPort[] = [];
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
        const line = `long-lived UDP flows to published ports are not redirected when their tasks change: ${errorText(error)}`;
        if (line !== fault) log('warn', line);
        fault = entries.length > 0 ? line : null;
      }
    },
    faults: () => (fault === null ? [] : [fault]),
  };
}

/** Deletes the flows of tasks that have left their ports, for an agent that cannot use netlink. */
async function deleteByProgram(
  former: readonly IngressPort[],
  entries: readonly IngressPort[],
): Promise<void> {
  await execTool('conntrack', ['--version']);
  const serving = new Set(entries.flatMap(({ to }) => to));
  const left = new Set(former.flatMap(({ to }) => to).filter((task) => !serving.has(task)));
  // `conntrack` fails when it finds no entry.
  await Promise.allSettled(
    [...left].map((task) => execTool('conntrack', ['--delete', '--proto', 'udp', '--reply-src', task])),
  );
}

function deleteStaleFlows(udp: readonly IngressPort[], living: readonly string[]): Promise<void> {
  const entries = new Map(udp.map((entry) => [entry.port, entry]));
  const own = new Set(
    Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address)),
  );
  const entryAt = ({ destination, destinationPort }: FlowTuple): IngressPort | undefined =>
    own.has(destination) || destination.startsWith('127.') ? entries.get(destinationPort) : undefined;
  // A task that is about to stop keeps its clients until another one can take them.
  const serves = ({ to, target, targets }: IngressPort, { source, sourcePort }: FlowTuple): boolean =>
    sourcePort === (targets?.[source] ?? target) && (to.length > 0 ? to : living).includes(source);
  return deleteFlows({ protocol: 'udp' }, ({ original, reply, mark }) => {
    const asked = entryAt(original);
    if (asked) return !serves(asked, reply);
    // The port is no longer published.
    if (mark === MESH_PORT_FWMARK) return true;
    // A task has sent first, and its source was masqueraded to the published port. The client's datagrams
    // count as replies.
    const answered = entryAt(reply);
    return answered !== undefined && !serves(answered, original);
  });
}
