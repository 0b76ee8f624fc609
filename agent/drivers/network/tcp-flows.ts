/**
 * Keeps TCP clients from waiting for tasks that are gone. A connect without an answer is led to another task (rule L10), and an open
 * connection to a host that has failed or rebooted is ended (rule L11).
 */
import { type Block, blockWith } from '../../../protocol/base/addresses/range.ts';
import type { NetworkPlan } from '../../../protocol/network/overlay/plan.ts';
import { containersBehind } from '../../../protocol/network/overlay/translations.ts';
import { textOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { deleteFlows, type Flow, listFlows, TCP_STATE } from './conntrack.ts';
import { probeClients } from './keepalive.ts';

/** A task that still runs has answered by then, and TCP repeats a SYN only after a second. */
const ANSWER_MS = 250;
/** Pauses between repeated probes: one may be lost, and a rebooted host answers only once its tasks run. */
const PAUSES_MS = [1_000, 3_000, 6_000, 10_000];

const UNANSWERED = { protocol: 'tcp', isUnanswered: true } as const;
const OPEN: (number | undefined)[] = [TCP_STATE.established, TCP_STATE.finWait, TCP_STATE.closeWait];

const faultOf = (error: unknown): string =>
  `clients on this host are not notified when their server's host fails (${textOf(error)}): ` +
  'the agent needs NET_ADMIN, NET_RAW and the kernel module nf_conntrack_netlink; until then enable TCP keepalive in clients';

/** Tries the means without using them. Returns one line if this host lacks one. */
export const checkTcpFlows = (): Promise<string[]> =>
  Promise.all([listFlows(UNANSWERED, () => false), probeClients([])]).then(
    () => [],
    (error) => [faultOf(error)],
  );

/** Returns the function to call whenever the rules of a plan are loaded. It works in the background. */
export function followTcpFlows(log: Log): (plan: NetworkPlan) => void {
  let fault = '';
  const fail = (error: unknown): void => {
    if (fault !== faultOf(error)) log('warn', faultOf(error));
    fault = faultOf(error);
  };
  const followers = [followTasks(fail), followHosts(fail)];
  return (plan) => {
    for (const follow of followers) follow(plan);
  };
}

/** Connection tracking leads each repeated SYN to the task that the first one went to. Without its entry, the present rules choose again. */
function followTasks(fail: (error: unknown) => void): (plan: NetworkPlan) => void {
  let before = new Set<string>();
  let gone = new Set<string>();
  const forget = (): void => {
    const tasks = gone;
    gone = new Set();
    const isStale = ({ original, reply, tcpState }: Flow): boolean =>
      tcpState === TCP_STATE.synSent && tasks.has(reply.source) && original.destination !== reply.source;
    deleteFlows(UNANSWERED, isStale).catch(fail);
  };
  return ({ translations = [], entries = [], backends = [] }) => {
    const ofPorts = [...entries, ...backends].flatMap(({ to }) => to);
    const now = new Set([...translations.flatMap(containersBehind), ...ofPorts]);
    const left = [...before].filter((task) => !now.has(task));
    before = now;
    if (left.length > 0 && gone.size === 0) setTimeout(forget, ANSWER_MS).unref();
    for (const task of left) gone.add(task);
  };
}

function followHosts(fail: (error: unknown) => void): (plan: NetworkPlan) => void {
  /** the boot of the host of each block; null: it has failed */
  const boots = new Map<Block, number | null | undefined>();
  const probe = async (blocks: readonly Block[], [pause, ...pauses]: readonly number[]): Promise<void> => {
    const flows = await listFlows(
      { protocol: 'tcp' },
      ({ reply, tcpState }) => OPEN.includes(tcpState) && blocks.includes(blockWith(reply.source) ?? -1),
    );
    if (flows.length === 0) return;
    await probeClients(flows.map(({ original }) => original));
    if (pause) setTimeout(() => probe(blocks, pauses).catch(fail), pause).unref();
  };
  return ({ leased, peers, block: own }) => {
    // A new agent probes all connections once, since any host may have rebooted meanwhile.
    const pauses = boots.size === 0 ? [] : PAUSES_MS;
    const present = new Map(peers.map(({ block, boot }) => [block, boot]));
    const bootOf = (block: Block) => (present.has(block) ? present.get(block) : null);
    const blocks = [...new Set([...boots.keys(), ...leased])].filter((block) => block !== own);
    const changed = blocks.filter((block) => boots.get(block) !== bootOf(block));
    for (const block of changed) boots.set(block, bootOf(block));
    if (changed.length > 0) probe(changed, pauses).catch(fail);
  };
}
