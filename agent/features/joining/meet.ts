/**
 * The first step of a join: dials the addresses of an invite and the seeds until a member has sent its list
 * of members.
 */

import type { HostId, SocketAddress } from '../../../protocol/base/identity.ts';
import { canJudgeJoins, INVITE_REFUSAL_PREFIX } from '../../../protocol/control/invites/judge.ts';
import { publicIpOf } from '../../../protocol/membership/verdict/reachability.ts';
import { isHostJoining } from '../../../protocol/membership/verdict/unproven.ts';
import { knownHosts } from '../../../protocol/membership/verdict/view.ts';
import { errorText } from '../../base/system/error-text.ts';
import { until } from '../../base/waiting.ts';
import type { MeshTransport } from '../../drivers/mesh/mesh.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import type { Core } from '../../loop/core.ts';
import type { AdvertisedAddress } from './advertised.ts';
import { isPublicAddress, sourceAddressFor } from './route.ts';
import {
  createJoinRetryBudget,
  JOIN_CONNECT_MS,
  JOIN_RETRY_BUDGET_MS,
  JOIN_TIMEOUT_MS,
  wasDialSlow,
} from './timeouts.ts';

export interface JoinContext extends Core {
  mesh: MeshTransport;
  address: AdvertisedAddress;
}

/** The mesh does not accept the invite, so another attempt is of no use. */
export class InviteRefused extends Error {}

const LOOK_MS = 50;
const RETRY_MS = 1_000;
/**
 * Longest pause before a busy member is dialled again. Pauses are random, so that many joining hosts take
 * turns.
 */
const BUSY_PAUSE_MS = 4_000;
/**
 * A connection that brings no list in this time is made again, since the request for the list may have been
 * lost.
 */
const LIST_MS = 20_000;

const BUSY = 'its port is open, but its agent is too busy or hung';
const CLOSED = {
  refused: 'nothing is listening there: check that the agent is running',
  timeout: 'no answer: check that the agent is running there and that its port is open',
  unreachable: 'no answer: no route to host',
};

/** One address of the invite or of a seed, and the result of its last try. */
interface Door extends SocketAddress {
  /** one line that begins with the address */
  fault: string;
  isBusy: boolean;
  isSeed?: boolean;
  /** the member that has answered there */
  host?: HostId;
}

function doorOf(text: string): Door {
  const at = text.lastIndexOf(':');
  return {
    address: text.slice(0, at),
    port: Number(text.slice(at + 1)),
    fault: `${text}: no answer`,
    isBusy: false,
  };
}

const isLinked = ({ loop }: JoinContext, doors: Door[]): boolean =>
  loop.read(({ gossip }) => doors.some(({ host }) => host !== undefined && gossip.peers.has(host)));

/**
 * Other joining hosts do not count: two of them may find each other by a seed or at a dead member's address,
 * and reach no member.
 */
const knowsMember = ({ loop }: JoinContext, doors: Door[]): boolean =>
  loop.read((state) =>
    knownHosts(state).some(
      (host) =>
        !isHostJoining(state, host) || (canJudgeJoins(state) && doors.some((door) => door.host === host)),
    ),
  );

/**
 * Throws a one-line error with the fault of each address. One connection is not enough: that member may die
 * before it has sent its list.
 */
export async function contactMembers(
  member: JoinContext,
  addresses: string[],
  seeds: SocketAddress[],
  deadline: number,
): Promise<void> {
  const doors = addresses.map(doorOf);
  for (const text of new Set(seeds.map(({ address, port }) => `${address}:${port}`)))
    if (!addresses.includes(text)) doors.push({ ...doorOf(text), isSeed: true });
  const timeout = createJoinRetryBudget();
  const hasMet = (): boolean => knowsMember(member, doors);
  let dialledAt = 0;
  while (!hasMet()) {
    if (timeout.isOver() || performance.now() > deadline) {
      const seconds = (timeout.isOver() ? JOIN_RETRY_BUDGET_MS : JOIN_TIMEOUT_MS) / 1000;
      throw new Error(
        `no host of the mesh answered within ${seconds} s: ${doors.map(({ fault }) => fault).join('; ')}${natHint(member, doors)}`,
      );
    }
    if (!isLinked(member, doors)) {
      await tryDoors(member, doors);
      dialledAt = performance.now();
    } else if (performance.now() - dialledAt > LIST_MS)
      for (const { host } of doors) if (host) member.mesh.drop(host);
    const isBusy = doors.some((door) => door.isBusy);
    if (isBusy || isLinked(member, doors)) timeout.renew();
    else timeout.fail();
    const forMs = isBusy ? Math.random() * BUSY_PAUSE_MS : RETRY_MS;
    await until(() => hasMet() || timeout.isOver(), { everyMs: LOOK_MS, forMs });
  }
}

/**
 * Connects once more if the links to the members are lost. Their records may name addresses that only their
 * own site reaches.
 */
export async function reconnectToMembers(member: JoinContext, addresses: string[]): Promise<void> {
  const hasLink = (): boolean => member.loop.read(({ gossip }) => gossip.peers.size > 0);
  if (hasLink() || member.loop.read(knownHosts).length < 2) return;
  for (const { address, port } of addresses.map(doorOf))
    member.mesh.dial(address, port).catch(() => undefined);
  await until(hasLink, { everyMs: LOOK_MS, forMs: 2 * JOIN_CONNECT_MS });
}

function natHint({ loop }: JoinContext, doors: Door[]): string {
  const isPublic = loop.read((state) => publicIpOf(state, state.self)) !== undefined;
  if (!isPublic || doors.some(({ address }) => isPublicAddress(address))) return '';
  return '; a mesh behind NAT has to connect to this host, which it does for `shoal host add USER@HOST --site NAME`';
}

/**
 * Dials the open addresses in the order of the invite, so that no race decides which network the mesh uses.
 */
async function tryDoors(member: JoinContext, doors: Door[]): Promise<void> {
  const tries = doors.map((door) => ({ door, probe: probeTcp(door.address, door.port, JOIN_CONNECT_MS) }));
  let busy: Door | undefined;
  for (const { door, probe } of tries) {
    const outcome = await probe;
    // The queue of a busy agent's port may be full, and then its kernel answers no more.
    if (outcome === 'timeout' && door.isBusy) busy ??= door;
    else if (outcome !== 'open') note(door, CLOSED[outcome], false);
    // A busy member must not lead this host to another network.
    else if (busy && (await sourceAddressFor(busy.address)) !== (await sourceAddressFor(door.address)))
      note(door, BUSY, false);
    else if (await dial(member, door)) return;
    else if (door.isBusy) busy ??= door;
  }
}

function note(door: Door, why: string, isBusy: boolean): void {
  Object.assign(door, { fault: `${door.address}:${door.port}: ${why}`, isBusy });
}

async function dial(member: JoinContext, door: Door): Promise<boolean> {
  // The first record that the member gets must name the right address: heartbeats stay on the way that they
  // first took.
  await member.address.turnTo(door.address);
  const startedAt = performance.now();
  try {
    const host = await member.mesh.dial(door.address, door.port);
    if (door.isSeed) {
      // A seed's name may also lead to hosts that are joining, which must not keep this host from the other
      // addresses.
      note(door, 'its agent has named no member of the mesh', false);
      return await until(() => knowsMember(member, []), { everyMs: LOOK_MS, forMs: JOIN_CONNECT_MS });
    }
    door.host = host;
    note(door, BUSY, false);
    return true;
  } catch (error) {
    const [, reason] = errorText(error).split(`refused this host: ${INVITE_REFUSAL_PREFIX}`);
    if (reason !== undefined)
      throw new InviteRefused(
        `${door.address}:${door.port} refused this host: ${INVITE_REFUSAL_PREFIX}${reason}`,
      );
    if (wasDialSlow(startedAt)) note(door, BUSY, true);
    else Object.assign(door, { fault: errorText(error), isBusy: false });
    return knowsMember(member, []);
  }
}
