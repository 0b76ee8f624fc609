/**
 * The second step of a join: checks that this host reaches every live member, and that heartbeats pass
 * between it and its neighbours. Otherwise the hosts would accuse each other for ever (rule V23).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { HostId } from '../../../protocol/base/identity.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { type UnreachedMember, unreachedMembers } from '../../../protocol/membership/verdict/unproven.ts';
import { knownHosts } from '../../../protocol/membership/verdict/view.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import type { JoinContext } from './meet.ts';
import { createJoinRetryBudget, JOIN_CONNECT_MS, type JoinRetryBudget, wasDialSlow } from './timeouts.ts';

const LOOK_MS = 50;
const RETRY_MS = 1_000;
const ANSWER_MS = 5_000;
/** Most members that are tried at once. */
const AT_ONCE = 64;
/** Number of tries without heartbeats after which a connection is made again. */
const RECONNECT_AFTER = 3;
const MAX_NAMED = 5;

/**
 * `silent`: the member's agent answers by TCP, but heartbeats do not pass. `absent`: it is behind NAT, and
 * has not connected.
 */
type Finding = 'reached' | 'absent' | 'closed' | 'silent' | 'busy';

interface Trial {
  finding: Finding;
  patience: JoinRetryBudget;
  isRunning: boolean;
  silences: number;
}

export interface MemberLinksReport {
  /** one line on the live members with which this host cannot work; null if there are none */
  fault: string | null;
  /** lines on members that could not be checked */
  notes: string[];
}

export async function checkMemberLinks(member: JoinContext, deadline: number): Promise<MemberLinksReport> {
  const trials = new Map<HostId, Trial>();
  let known = 0;
  for (; ; await sleep(LOOK_MS)) {
    const [unproven, count] = member.loop.read(
      (state) => [unreachedMembers(state), knownHosts(state).length] as const,
    );
    // Each new host changes who sends heartbeats to whom.
    if (count !== known) for (const { patience } of trials.values()) patience.renew();
    known = count;
    const open = unproven.filter((one) => !isPassed(one, trials.get(one.host)));
    const awaited = open.filter(
      ({ host, standing }) => standing !== 'down' && !trials.get(host)?.patience.isOver(),
    );
    if (awaited.length === 0 || performance.now() > deadline) return verdictOf(member, open, trials);
    for (const one of awaited.slice(0, AT_ONCE)) {
      const trial = trials.get(one.host) ?? {
        finding: 'busy',
        patience: createJoinRetryBudget(),
        isRunning: false,
        silences: 0,
      };
      trials.set(one.host, trial);
      if (!trial.isRunning) void run(member, one, trial);
    }
  }
}

const isPassed = ({ needsHeartbeats }: UnreachedMember, trial: Trial | undefined): boolean =>
  !needsHeartbeats && trial?.finding === 'reached';

async function run(member: JoinContext, one: UnreachedMember, trial: Trial): Promise<void> {
  trial.isRunning = true;
  // Heartbeats usually arrive in this time, and make the try needless.
  if (one.needsHeartbeats) await sleep(RETRY_MS);
  const finding = await examine(member, one);
  if (finding === 'closed' || finding === 'absent' || finding === 'silent') trial.patience.fail();
  else trial.patience.renew();
  trial.finding = finding;
  // The member may lack this host's rows, and only heartbeats or a new connection start a repair.
  if (finding === 'silent' && ++trial.silences === RECONNECT_AFTER) member.mesh.drop(one.host);
  if (!one.needsHeartbeats) await sleep(RETRY_MS);
  trial.isRunning = false;
}

async function examine(
  { mesh, loop }: JoinContext,
  { host, address, port, needsHeartbeats, isBehindNat }: UnreachedMember,
): Promise<Finding> {
  if (isBehindNat) return loop.read(({ gossip }) => gossip.peers.has(host)) ? 'silent' : 'absent';
  const startedAt = performance.now();
  // The member's main loop must answer before a stream opens.
  const call = needsHeartbeats
    ? await mesh.call(host, AbortSignal.timeout(ANSWER_MS)).catch(() => null)
    : null;
  const isLate = wasDialSlow(startedAt);
  call?.abort('only a check');
  if (call) return isLate ? 'busy' : 'silent';
  if ((await probeTcp(address, port, JOIN_CONNECT_MS)) !== 'open') return 'closed';
  // After a quick refusal the open port is another machine's, as when two private networks use the same
  // addresses.
  return !needsHeartbeats ? 'reached' : isLate ? 'busy' : 'closed';
}

function verdictOf(
  member: JoinContext,
  open: UnreachedMember[],
  trials: ReadonlyMap<HostId, Trial>,
): MemberLinksReport {
  const own = member.address.now();
  const port = member.mesh.address.port;
  const lines = (standing: UnreachedMember['standing']): string[] => {
    const named = (finding: Finding): string =>
      namesOf(
        open.filter(
          (one) => one.standing === standing && (trials.get(one.host)?.finding ?? 'busy') === finding,
        ),
      );
    const [closed, silent, busy] = [named('closed'), named('silent'), named('busy')];
    const absent = named('absent');
    return [
      absent &&
        `no connection came from ${absent} behind NAT: open TCP and UDP ${port} of this host to all addresses`,
      closed &&
        `this host cannot reach ${closed}: all hosts of a site must reach each other, so open the port, put the hosts on one network or VPN, start agents behind NAT with --advertise PUBLIC_ADDRESS, or add --site NAME if this host is elsewhere`,
      silent &&
        `UDP heartbeats do not get through between this host at ${own}:${port} and ${silent}, although TCP works: allow UDP to these ports in both directions, or start the agent with --advertise ADDRESS if its address is wrong`,
      busy && `no answer came from ${busy}, whose agent is too busy or hung`,
    ].filter((line) => line !== '');
  };
  const down = namesOf(open.filter(({ standing }) => standing === 'down'));
  return {
    fault: lines('live').join('; ') || null,
    notes: [
      ...lines('starting'),
      ...(down
        ? [`the connection to ${down} was not checked, since the other hosts cannot reach it either`]
        : []),
    ],
  };
}

function namesOf(members: UnreachedMember[]): string {
  const names = members.map(({ name, address, port, isBehindNat }) =>
    isBehindNat ? name : `${name} at ${address}:${port}`,
  );
  return shortList(names, MAX_NAMED);
}
