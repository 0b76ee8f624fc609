/** Checks the network: every host opens test ports, then connects to the test ports of all other hosts. */

import { blockText, rangeText } from '../../../protocol/addresses/range.ts';
import type { NetworkInfo } from '../../../protocol/contract/api.ts';
import type { HostId } from '../../../protocol/identity.ts';
import { discoveryText } from '../../../protocol/membership/discovery.ts';
import { levelAdvice } from '../../../protocol/membership/level.ts';
import { unheardText } from '../../../protocol/membership/unheard.ts';
import { hostName, hostState, knownHosts } from '../../../protocol/membership/view.ts';
import { leasesOf } from '../../../protocol/network/lease.ts';
import { unencryptedText } from '../../../protocol/network/unencrypted.ts';
import type { State } from '../../../protocol/state.ts';
import { remoteCheckup } from '../../calls/checkup.ts';
import { peerOf, reach } from '../../calls/reach.ts';
import type { Member } from '../../member.ts';
import { type Checkup, openCheckup, type Reached, type Target, targetOf } from '../../network/checkup.ts';
import { type Handlers, memberOf } from '../../requests/handler.ts';
import { textOf } from '../../system/error-text.ts';
import { TUNNEL_PORT } from '../../system/link-names.ts';

/** Timeout for each step of the check on one host. The answer names the hosts that timed out. */
const PART_MS = 5_000;

export const network = {
  'GET /network': async (request) => ({ data: await examine(memberOf(request)) }),
} satisfies Partial<Handlers>;

interface Part {
  host: HostId;
  checkup: Checkup | null;
  reached: Reached[];
  faults: string[];
}

async function examine(member: Member): Promise<NetworkInfo> {
  const over = new AbortController();
  const hosts = member.loop.read((state) =>
    knownHosts(state).filter((host) => !['left', 'failed'].includes(hostState(state, host))),
  );
  const parts = await Promise.all(hosts.map((host) => open(member, host, over.signal)));
  try {
    const targets = member.loop.read((state) =>
      parts.flatMap(({ host, checkup }) => targetOf(state, host, checkup?.echo?.port ?? null) ?? []),
    );
    await Promise.all(parts.map((part) => tryAll(part, targets)));
    return member.loop.read((state) => infoOf(state, parts));
  } finally {
    for (const { checkup } of parts) checkup?.close();
    over.abort();
  }
}

async function open(member: Member, host: HostId, signal: AbortSignal): Promise<Part> {
  const part: Part = { host, checkup: null, reached: [], faults: [] };
  try {
    const opening =
      host === member.identity.host
        ? openCheckup(member.network, member.firewall, member.engine.faults?.())
        : reach(member, host, signal).then((stream) => remoteCheckup(stream, peerOf(member, host)));
    part.checkup = await inTime(opening);
    part.faults = [...part.checkup.faults];
  } catch (error) {
    part.faults.push(`its agent did not take part in the check: ${textOf(error)}`);
  }
  return part;
}

async function tryAll(part: Part, targets: Target[]): Promise<void> {
  if (!part.checkup) return;
  try {
    part.reached = await inTime(part.checkup.reach(targets.filter(({ host }) => host !== part.host)));
  } catch (error) {
    part.faults.push(`its agent did not finish the check: ${textOf(error)}`);
  }
}

async function inTime<T>(promise: Promise<T>): Promise<T> {
  const late = Promise.withResolvers<never>();
  const timer = setTimeout(() => late.reject(new Error(`no answer within ${PART_MS / 1000} s`)), PART_MS);
  return Promise.race([promise, late.promise]).finally(() => clearTimeout(timer));
}

function infoOf(state: State, parts: Part[]): NetworkInfo {
  const { range, of, holders } = leasesOf(state);
  return {
    range: range && rangeText(range),
    hosts: parts.map(({ host, checkup, faults }) => {
      const lease = of.get(host);
      const holder = lease && holders.get(lease.block);
      const conflict = `${lease && blockText(lease.block)} also belongs to ${holder && hostName(state, holder.host)}: this host will take another block by itself`;
      return {
        host: hostName(state, host),
        hostId: host,
        state: hostState(state, host),
        path: checkup?.echo ? (lease?.path ?? null) : null,
        addresses: lease ? blockText(lease.block) : null,
        faults: lease && holder !== lease ? [...faults, conflict] : faults,
      };
    }),
    pairs: parts.flatMap(({ host, reached }) =>
      reached.map((one) => pairOf(hostName(state, host), hostName(state, one.host), one)),
    ),
    advice: [
      unheardText(state),
      discoveryText(state),
      unencryptedText(state),
      ...levelAdvice(state),
      ...parts.map((part) => slowPathText(state, part)),
    ].filter((text) => text !== null),
  };
}

const slowPathText = (state: State, { host, checkup }: Part): string | null =>
  checkup?.hindrance
    ? `the fast path is off on ${hostName(state, host)}, so packets between containers are slower: ${checkup.hindrance}`
    : null;

function pairOf(
  from: string,
  to: string,
  { underlayMicros, overlay }: Reached,
): NetworkInfo['pairs'][number] {
  return {
    from,
    to,
    underlayMs: underlayMicros === null ? null : underlayMicros / 1000,
    overlayMs: overlay && 'micros' in overlay ? overlay.micros / 1000 : null,
    fault: faultOf(to, underlayMicros !== null, overlay),
  };
}

function faultOf(to: string, isReached: boolean, overlay: Reached['overlay']): string | null {
  if (!isReached)
    return `the agent of ${to} cannot be reached by TCP: check firewalls and routes between the hosts`;
  if (!overlay || 'micros' in overlay) return null;
  return overlay.fault === 'closed'
    ? `containers of ${to} cannot be reached: allow UDP ${TUNNEL_PORT} between the hosts, and with host-gw also the containers' own packets`
    : `large packets to containers of ${to} are lost: a link between the hosts carries less than its MTU says; lower the MTU on both hosts, as with \`shoal agent --mtu 1400\``;
}
