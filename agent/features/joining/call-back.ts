/**
 * The call `callBack`: a member connects to the host that asks. A host behind NAT makes all its connections
 * itself, so nothing else shows that its router lets none in (rule V35).
 */
import { PUBLIC_ADDRESS_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { flag } from '../../../protocol/base/wire/shape.ts';
import {
  dialAddressOf,
  publicIpOf,
  reachabilityBetween,
} from '../../../protocol/membership/verdict/reachability.ts';
import { hasSites, siteOf } from '../../../protocol/membership/verdict/sites.ts';
import { hostBody, isOnlyMember, operatorLabels } from '../../../protocol/membership/verdict/view.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { type AskContext, answeredOnly } from '../../between/calls/ask-hosts.ts';
import { emptyRequestShape, queryCall } from '../../between/calls/question.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import type { Core } from '../../loop/core.ts';
import type { Loop } from '../../loop/loop.ts';
import type { AdvertisedAddress } from './advertised.ts';
import { isPublicAddress } from './route.ts';
import { JOIN_CONNECT_MS } from './timeouts.ts';

const MAX_ASKED = 3;
const ANSWER_MS = 8_000;
const LOOK_S = 5;
/** A host that was not reached asks again after this time, since its router may forward the port by then. */
const AGAIN_MS = 30_000;
/** With sites, a host that was reached asks again too, since its router may have got another address. */
const RECHECK_MS = 120_000;

export type DialBackContext = AskContext & Core & { loop: Pick<Loop, 'post'>; address: AdvertisedAddress };

export const dialBackCall = queryCall({
  call: 'callBack',
  wanted: emptyRequestShape,
  answer: flag,
  key: 'isOpen',
  async here({ loop, from }: Core & { from: HostId }) {
    const addresses = loop.read((state) => addressesToTry(state, from));
    const port = loop.read((state) => hostBody(state, from)?.port);
    if (!port) throw new Error('this host does not know the caller yet');
    const isOpen = async (): Promise<boolean> => {
      const outcomes = await Promise.all(
        addresses.map((address) => probeTcp(address, port, JOIN_CONNECT_MS)),
      );
      return outcomes.includes('open');
    };
    return (await isOpen()) || isOpen();
  },
});

/**
 * Returns the source address of the caller's link, and the address at which this host dials the caller
 * anyway. A private address means nothing across the internet.
 */
function addressesToTry(state: State, host: HostId): string[] {
  const dialled = dialAddressOf(state, host)?.address;
  if (dialled === undefined) return [];
  const source = state.gossip.peers.get(host)?.address || dialled;
  if (isPublicAddress(dialled) || source === dialled) return [dialled];
  return isPublicAddress(source) ? [source] : [source, dialled];
}

const isAcrossInternet = ({ gossip }: State, host: HostId): boolean =>
  isPublicAddress(gossip.peers.get(host)?.address ?? '');

/**
 * Lists some members that must be able to connect to this host without a tunnel: those across the internet,
 * or else any one.
 */
function callersOf(state: State): HostId[] {
  const direct = [...state.gossip.peers.keys()].filter((host) =>
    ['local', 'public'].includes(reachabilityBetween(state, host, state.self)),
  );
  const across = direct.filter((host) => isAcrossInternet(state, host));
  return across.length > 0 ? across.slice(0, MAX_ASKED) : direct.slice(0, 1);
}

/** Undefined: no member has answered. */
export async function canBeDialledBack(member: DialBackContext): Promise<boolean | undefined> {
  const { loop, identity } = member;
  const callers = loop.read(callersOf);
  if (callers.length === 0)
    return loop.read((state) => state.gossip.peers.size > 0 || isOnlyMember(state)) || undefined;
  const answers = answeredOnly(
    await dialBackCall.ask({ ...member, from: identity.host }, callers, ANSWER_MS, {}),
  );
  return answers.length === 0 ? undefined : answers.some(({ answer }) => answer);
}

/** Returns what the answer depends on. Null: there is no reason to ask, as in a mesh on one network. */
function situationOf(state: State): string | null {
  const { self, facts, gossip } = state;
  const usesInternet = [...gossip.peers.keys()].some((host) => isAcrossInternet(state, host));
  if (!usesInternet && !facts.noCallBack) return null;
  return JSON.stringify([
    siteOf(state, self),
    publicIpOf(state, self),
    facts.address,
    callersOf(state).length > 0,
  ]);
}

/** True once an operator has answered the problem by removing the host's public address. */
const isAddressWithdrawn = (state: State): boolean =>
  state.facts.noCallBack === true && operatorLabels(state, state.self)[PUBLIC_ADDRESS_LABEL] === null;

/** Keeps `noCallBack` in this host's record up to date, until the returned function is called. */
export function watchOwnReachability(member: DialBackContext): () => void {
  const { loop, address } = member;
  let seen = '';
  let againAt = Infinity;
  let isAsking = false;
  const look = async (): Promise<void> => {
    if (loop.read(isAddressWithdrawn)) address.forgetPublic();
    const situation = loop.read(situationOf);
    if (situation === null || isAsking || (situation === seen && performance.now() < againAt)) return;
    seen = situation;
    isAsking = true;
    const isReached = await canBeDialledBack(member);
    isAsking = false;
    const restMs = loop.read(hasSites) ? RECHECK_MS : Infinity;
    againAt = performance.now() + (isReached ? restMs : AGAIN_MS);
    const wasReached = loop.read(({ facts }) => !facts.noCallBack);
    if (isReached !== undefined && isReached !== wasReached)
      loop.post({ kind: 'reach', facts: { noCallBack: !isReached || undefined } });
  };
  return everySeconds(LOOK_S, () => void look());
}
