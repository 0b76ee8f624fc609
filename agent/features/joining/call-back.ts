/**
 * The call `callBack`: a member connects to the host that asks. A host behind NAT makes all its connections itself, so
 * nothing else shows that its router lets none in (rule V35).
 */
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { flag } from '../../../protocol/base/wire/shape.ts';
import { siteOf } from '../../../protocol/membership/verdict/sites.ts';
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import { outerAddressOf, wayBetween } from '../../../protocol/membership/verdict/way.ts';
import { reachable } from '../../base/system/address.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { type Asking, answersOf } from '../../between/calls/ask-hosts.ts';
import { NOTHING, question } from '../../between/calls/question.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import type { Core } from '../../loop/core.ts';
import type { Loop } from '../../loop/loop.ts';
import type { Advertised } from './advertised.ts';
import { CONNECT_MS } from './patience.ts';
import { isPublicAddress } from './route.ts';

const MAX_ASKED = 3;
const ANSWER_MS = 8_000;
const LOOK_S = 5;
/** A host that was not reached asks again after this time, since its router may forward the port by then. */
const AGAIN_MS = 30_000;

export type CalledBack = Asking & Core & { loop: Pick<Loop, 'post'>; address: Advertised };

export const callBackCall = question({
  call: 'callBack',
  wanted: NOTHING,
  answer: flag,
  key: 'isOpen',
  // The request names no address, so a caller cannot have other machines probed.
  async here({ loop, from }: Core & { from: HostId }) {
    const address = loop.read(
      (state) => outerAddressOf(state, from) ?? state.gossip.peers.get(from)?.address,
    );
    const port = loop.read((state) => hostBody(state, from)?.port);
    if (!address || !port) throw new Error('this host does not know the caller yet');
    const isOpen = async () => (await probeTcp(address, port, CONNECT_MS)) === 'open';
    return (await isOpen()) || isOpen();
  },
});

/** Lists some members across the internet that must be able to connect to this host without a tunnel. */
function callersOf(state: State): HostId[] {
  const across = [...state.gossip.peers].filter(([, { address }]) => isPublicAddress(address ?? ''));
  return across
    .map(([host]) => host)
    .filter((host) => ['local', 'public'].includes(wayBetween(state, host, state.self)))
    .slice(0, MAX_ASKED);
}

const isOnInternet = (own: string): boolean =>
  isPublicAddress(own) && reachable().some(({ address }) => address === own);

/** Undefined: no member has answered, as those of the previous release do not. */
export async function isCalledBack(member: CalledBack): Promise<boolean | undefined> {
  const callers = member.loop.read(callersOf);
  if (callers.length === 0 || isOnInternet(member.address.now())) return true;
  const asked = await callBackCall.ask({ ...member, from: member.identity.host }, callers, ANSWER_MS, {});
  const answers = answersOf(asked);
  return answers.length === 0 ? undefined : answers.some(({ answer }) => answer);
}

const ownSite = (state: State): string => siteOf(state, state.self);

/** Keeps this host's record true, until the returned function is called. A host that was reached asks again only after a change. */
export function followCallBacks(member: CalledBack): () => void {
  const { loop, address } = member;
  let site = loop.read(ownSite);
  let seen = '';
  let againAt = Infinity;
  let isAsking = false;
  const look = async (): Promise<void> => {
    const wasUnreached = loop.read(({ facts }) => facts.noCallBack === true);
    const [before, present] = [site, loop.read(ownSite)];
    site = present;
    // The new site is the operator's answer to the problem, so the public address is only that of the router.
    if (wasUnreached && before === '' && present !== '') address.forgetPublic();
    const outer = loop.read((state) => outerAddressOf(state, state.self));
    const situation = JSON.stringify([site, outer, address.now(), loop.read(callersOf).length > 0]);
    if (isAsking || (situation === seen && performance.now() < againAt)) return;
    seen = situation;
    isAsking = true;
    const isReached = await isCalledBack(member);
    isAsking = false;
    againAt = isReached ? Infinity : performance.now() + AGAIN_MS;
    if (isReached === wasUnreached)
      loop.post({ kind: 'reach', facts: { noCallBack: !isReached || undefined } });
  };
  return everySeconds(LOOK_S, () => void look());
}
