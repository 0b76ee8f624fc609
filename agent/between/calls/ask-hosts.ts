/** Sends the same request to many hosts at once. */
import type { HostId } from '../../../protocol/identity.ts';
import { hostState, knownHosts } from '../../../protocol/membership/view.ts';
import { textOf } from '../../base/system/error-text.ts';
import { noAnswer, within } from '../../base/waiting.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Peer } from './opening.ts';
import { peerOf, type Reaching, reach } from './reach.ts';

/** The answer of a host, or the reason why there is none. */
export type Asked<T> = { host: HostId; answer: T } | { host: HostId; reason: string };

/** The parts with which a host asks any host, itself too. */
export interface Asking extends Reaching {
  identity: { host: HostId };
}

interface Ways<T> {
  here(): Promise<T>;
  there(stream: CallStream, peer: Peer): Promise<T>;
}

/** Leaves out the hosts that have not answered. */
export const answersOf = <T>(asked: readonly Asked<T>[]) => asked.filter((one) => 'answer' in one);

/** All hosts that have not left. */
export const presentHosts = (member: Pick<Asking, 'loop'>): HostId[] =>
  member.loop.read((state) => knownHosts(state).filter((host) => hostState(state, host) !== 'left'));

/** Resolves after `ms` at the latest. Hosts that have failed are not asked. */
export const askHosts = <T>(
  member: Asking,
  hosts: HostId[],
  ms: number,
  ways: Ways<T>,
): Promise<Asked<T>[]> => Promise.all(hosts.map((host) => ask(member, host, ms, ways)));

async function ask<T>(member: Asking, host: HostId, ms: number, { here, there }: Ways<T>): Promise<Asked<T>> {
  if (member.loop.read((state) => hostState(state, host)) === 'failed')
    return { host, reason: 'it has failed' };
  const late = AbortSignal.timeout(ms);
  const remote = async (): Promise<T> => there(await reach(member, host, late), peerOf(member, host));
  try {
    const answer = host === member.identity.host ? here() : remote();
    return { host, answer: await within(answer, late, () => noAnswer(ms)) };
  } catch (error) {
    return { host, reason: textOf(error) };
  }
}
