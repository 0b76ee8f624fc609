/**
 * Keeps TCP clients from waiting for tasks that are gone. A connect without an answer is led to another task
 * (rule L10), and an open connection to a host that has failed or rebooted is ended (rule L11), as is one to
 * a container that has gone (rule L13).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type IpBlock, ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { containersBehindVips } from '../../../protocol/network/overlay/translations.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { type ConntrackFlow, deleteFlows, listFlows, TCP_STATE } from './conntrack.ts';
import { sendKeepaliveProbes } from './keepalive.ts';
import { readVethAddresses, type VethAddresses } from './link-addresses.ts';

/** A task that still runs has answered by then, and TCP repeats a SYN only after a second. */
const ANSWER_MS = 250;
/** Pauses between repeated probes: one may be lost, and a rebooted host answers only once its tasks run. */
const PAUSES_MS = [1_000, 3_000, 6_000, 10_000];
/** Containers end in groups, and one list of the flows serves them all. */
const GATHER_MS = 1_000;

const UNANSWERED = { protocol: 'tcp', isUnanswered: true } as const;
const OPEN: (number | undefined)[] = [TCP_STATE.established, TCP_STATE.finWait, TCP_STATE.closeWait];

const faultOf = (error: unknown): string =>
  `clients on this host are not notified when their server's host fails (${errorText(error)}): ` +
  'the agent needs NET_ADMIN, NET_RAW and the kernel module nf_conntrack_netlink; until then enable TCP keepalive in clients';

/** Checks that this host can list flows and send probes. Returns one line if it cannot. */
export const checkTcpCleanupSupport = (): Promise<string[]> =>
  Promise.all([listFlows(UNANSWERED, () => false), sendKeepaliveProbes([])]).then(
    () => [],
    (error) => [faultOf(error)],
  );

/** Returns the function to call whenever the rules of a plan are loaded. It works in the background. */
export function createTcpFlowCleaner(log: Log): (plan: OverlayPlan) => void {
  let fault = '';
  const fail = (error: unknown): void => {
    if (fault !== faultOf(error)) log('warn', faultOf(error));
    fault = faultOf(error);
  };
  const followers = [followTasks(fail), followContainers(fail), followHosts(fail)];
  return (plan) => {
    for (const follow of followers) follow(plan);
  };
}

/** Lists the containers that get new connections. */
export function servingAddresses({
  translations = [],
  entries = [],
  backends = [],
}: OverlayPlan): Set<string> {
  const ofPorts = [...entries, ...backends].flatMap(({ to }) => to);
  return new Set([...translations.flatMap(containersBehindVips), ...ofPorts]);
}

/**
 * Deletes unanswered flows to tasks that have left. Connection tracking sends each repeated SYN to the same
 * task as the first; without its entry, the current rules choose again.
 */
function followTasks(fail: (error: unknown) => void): (plan: OverlayPlan) => void {
  let before = new Set<string>();
  let gone = new Set<string>();
  const forget = (): void => {
    const tasks = gone;
    gone = new Set();
    const isStale = ({ original, reply, tcpState }: ConntrackFlow): boolean =>
      tcpState === TCP_STATE.synSent && tasks.has(reply.source) && original.destination !== reply.source;
    deleteFlows(UNANSWERED, isStale).catch(fail);
  };
  return (plan) => {
    const now = servingAddresses(plan);
    const left = [...before].filter((task) => !now.has(task));
    before = now;
    if (left.length > 0 && gone.size === 0) setTimeout(forget, ANSWER_MS).unref();
    for (const task of left) gone.add(task);
  };
}

/** Probes the clients of open connections, and again after each pause while any are left. */
async function probe(
  isMeant: (flow: ConntrackFlow) => boolean,
  [pause, ...pauses]: readonly number[],
): Promise<void> {
  const flows = await listFlows({ protocol: 'tcp' }, (flow) => OPEN.includes(flow.tcpState) && isMeant(flow));
  if (flows.length === 0) return;
  await sendKeepaliveProbes(flows.map(({ original }) => original));
  if (!pause) return;
  await sleep(pause, undefined, { ref: false });
  await probe(isMeant, pauses);
}

/** `resting`: the container gets no new connections, but the firewall lets its open ones pass. */
type Standing = 'serving' | 'unhealthy' | 'resting' | 'gone';

function standingsIn(plan: OverlayPlan): Map<string, Standing> {
  const { living = [], circles, backends = [] } = plan;
  const standings = new Map<string, Standing>();
  for (const task of [...living, ...circles.flatMap(({ members }) => members)])
    standings.set(task, 'resting');
  for (const task of servingAddresses(plan)) standings.set(task, 'serving');
  for (const task of backends.flatMap(({ unhealthy = [] }) => unhealthy)) standings.set(task, 'unhealthy');
  return standings;
}

/**
 * A reset only answers a packet, and a client that waits sends none. So clients are probed when their
 * container has gone or turned unhealthy, and when its address serves again, since a new container may have
 * it by then.
 */
function followContainers(fail: (error: unknown) => void): (plan: OverlayPlan) => void {
  /** the containers that have served, until they are gone */
  const followed = new Map<string, Standing>();
  const lastClients = openLastClients();
  let due = new Set<string>();
  let standings = new Map<string, Standing>();
  let links: VethAddresses = new Map();
  const probeSoon = (task: string): void => {
    if (due.size === 0) setTimeout(() => probeDue().catch(fail), GATHER_MS).unref();
    due.add(task);
  };
  const probeDue = async (): Promise<void> => {
    const tasks = due;
    due = new Set();
    links = await readVethAddresses(links).catch(() => new Map());
    // This host's containers of a removed service leave the plan at once, but may answer until they have
    // ended.
    const ending = [...links.values()].filter((task) => tasks.has(task) && !standings.has(task));
    for (const task of ending) {
      tasks.delete(task);
      probeSoon(task);
    }
    if (tasks.size === 0) return;
    const replaced = [...tasks].filter((task) => ['serving', undefined].includes(followed.get(task)));
    await Promise.all([probe(isLedTo(tasks), PAUSES_MS), lastClients.probe(replaced)]);
  };
  return (plan) => {
    standings = standingsIn(plan);
    const left: string[] = [];
    for (const task of new Set([...followed.keys(), ...servingAddresses(plan)])) {
      const now = standings.get(task) ?? 'gone';
      const before = followed.get(task) ?? now;
      if (now === 'gone') followed.delete(task);
      else followed.set(task, now);
      if (now === before) continue;
      if (now !== 'resting') probeSoon(task);
      if (before === 'serving' && ipBlockOf(task) === plan.block) left.push(task);
    }
    if (left.length > 0) lastClients.note(left).catch(fail);
  };
}

const isLedTo =
  (tasks: ReadonlySet<string>) =>
  ({ original, reply }: ConntrackFlow): boolean =>
    tasks.has(reply.source) && original.destination !== reply.source;

/**
 * Docker deletes the flows of a container that ends. So its own host notes its clients earlier, when it
 * leaves service.
 */
function openLastClients() {
  let noted: ConntrackFlow[] = [];
  return {
    note: async (tasks: readonly string[]): Promise<void> => {
      const isMeant = isLedTo(new Set(tasks));
      const states = [TCP_STATE.synSent, TCP_STATE.synReceived, ...OPEN];
      const flows = await listFlows(
        { protocol: 'tcp' },
        (flow) => states.includes(flow.tcpState) && isMeant(flow),
      );
      noted = noted.concat(flows);
    },
    probe: async (tasks: readonly string[]): Promise<void> => {
      const isMeant = isLedTo(new Set(tasks));
      const clients = noted.filter(isMeant).map(({ original }) => original);
      noted = noted.filter((flow) => !isMeant(flow));
      if (clients.length === 0) return;
      await sendKeepaliveProbes(clients);
      // A probe may be lost, and no flow shows that.
      await sleep(PAUSES_MS[0], undefined, { ref: false });
      await sendKeepaliveProbes(clients);
    },
  };
}

function followHosts(fail: (error: unknown) => void): (plan: OverlayPlan) => void {
  /** the boot of the host of each block; null: it has failed */
  const boots = new Map<IpBlock, number | null | undefined>();
  return ({ leased, peers, block: own }) => {
    // A new agent probes all connections once, since any host may have rebooted meanwhile.
    const pauses = boots.size === 0 ? [] : PAUSES_MS;
    const present = new Map(peers.map(({ block, boot }) => [block, boot]));
    const bootOf = (block: IpBlock) => (present.has(block) ? present.get(block) : null);
    const blocks = [...new Set([...boots.keys(), ...leased])].filter((block) => block !== own);
    const changed = blocks.filter((block) => boots.get(block) !== bootOf(block));
    for (const block of changed) boots.set(block, bootOf(block));
    const isMeant = ({ reply }: ConntrackFlow): boolean => changed.includes(ipBlockOf(reply.source) ?? -1);
    if (changed.length > 0) probe(isMeant, pauses).catch(fail);
  };
}
