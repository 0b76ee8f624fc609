/** Checks the network: every host opens test ports, then connects to the test ports of all other hosts. */

import { blockText, rangeText } from '../../../../protocol/base/addresses/range.ts';
import type { NetworkInfo } from '../../../../protocol/base/contract/api.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { slowText, WIREGUARD_PORT } from '../../../../protocol/base/words/encryption.ts';
import { overuseTexts } from '../../../../protocol/control/invites/list.ts';
import { disputeTexts } from '../../../../protocol/gossip/removed.ts';
import { demotionTexts } from '../../../../protocol/membership/verdict/demoted.ts';
import { discoveryText } from '../../../../protocol/membership/verdict/discovery.ts';
import { tooOldNotes } from '../../../../protocol/membership/verdict/level.ts';
import { unheardText } from '../../../../protocol/membership/verdict/unheard.ts';
import { hostName, hostState, knownHosts } from '../../../../protocol/membership/verdict/view.ts';
import { wayBetween } from '../../../../protocol/membership/verdict/way.ts';
import { leasesOf } from '../../../../protocol/model/leases.ts';
import { oldProxyText } from '../../../../protocol/network/domains/old-proxy.ts';
import { changeoverOf, hostEncryption, unableText } from '../../../../protocol/network/overlay/changeover.ts';
import { networksNeedingEncryption } from '../../../../protocol/network/overlay/needs-encryption.ts';
import { unencryptedText } from '../../../../protocol/network/overlay/unencrypted.ts';
import { noCallBack, secondSite } from '../../../../protocol/views/problems/behind-nat.ts';
import { unmetText } from '../../../../protocol/views/queries/encryption.ts';
import { exposureLines } from '../../../../protocol/views/queries/exposed.ts';
import { textOf } from '../../../base/system/error-text.ts';
import { TUNNEL_PORT } from '../../../base/system/link-names.ts';
import type { Asking } from '../../../between/calls/ask-hosts.ts';
import { type CheckupContext, remoteCheckup } from '../../../between/calls/checkup.ts';
import { peerOf, reach } from '../../../between/calls/reach.ts';
import { inTime } from '../../../between/calls/timeouts.ts';
import {
  type Checkup,
  openCheckup,
  type Reached,
  type Target,
  targetOf,
} from '../../../drivers/network/checkup.ts';
import { type Handlers, memberOf } from '../../requests/handler.ts';

type Parts = Asking & Pick<CheckupContext, 'engine' | 'network' | 'firewall'>;

/** Timeout for each step of the check on one host. The answer names the hosts that timed out. */
const PART_MS = 5_000;

export const network = {
  'GET /network': async (request) => ({ data: await examine(memberOf(request)) }),
} satisfies Partial<Handlers<Parts>>;

interface Part {
  host: HostId;
  checkup: Checkup | null;
  reached: Reached[];
  faults: string[];
}

async function examine(member: Parts): Promise<NetworkInfo> {
  const over = new AbortController();
  const hosts = member.loop.read((state) =>
    knownHosts(state).filter((host) => !['left', 'failed'].includes(hostState(state, host))),
  );
  const parts = await Promise.all(hosts.map((host) => open(member, host, over.signal)));
  try {
    const targets = member.loop.read((state) =>
      parts.flatMap(({ host, checkup }) => targetOf(state, host, checkup?.echo?.port ?? null) ?? []),
    );
    await Promise.all(parts.map((part) => tryAll(member, part, targets)));
    parts.find(({ host }) => host === member.identity.host)?.faults.push(...member.loop.read(disputeTexts));
    return member.loop.read((state) => infoOf(state, parts));
  } finally {
    for (const { checkup } of parts) checkup?.close();
    over.abort();
  }
}

async function open(member: Parts, host: HostId, signal: AbortSignal): Promise<Part> {
  const part: Part = { host, checkup: null, reached: [], faults: [] };
  try {
    const opening =
      host === member.identity.host
        ? openCheckup(member.network, member.firewall, member.engine.faults?.())
        : reach(member, host, signal).then((stream) => remoteCheckup(stream, peerOf(member, host)));
    part.checkup = await inTime(member, host, PART_MS, () => opening);
    part.faults = [...part.checkup.faults];
  } catch (error) {
    part.faults.push(`its agent did not take part in the check: ${textOf(error)}`);
  }
  return part;
}

async function tryAll(member: Parts, part: Part, targets: Target[]): Promise<void> {
  const { host: own, checkup } = part;
  if (!checkup) return;
  try {
    part.reached = await inTime(member, own, PART_MS, () =>
      checkup.reach(targets.filter(({ host }) => host !== own)),
    );
  } catch (error) {
    part.faults.push(`its agent did not finish the check: ${textOf(error)}`);
  }
}

function infoOf(state: State, parts: Part[]): NetworkInfo {
  const { range, of, holders } = leasesOf(state);
  return {
    range: range && rangeText(range),
    hosts: parts.map(({ host, checkup, faults }) => {
      const lease = of.get(host);
      const holder = lease && holders.get(lease.block);
      const conflict = `the container subnet ${lease && blockText(lease.block)} is also used by ${holder && hostName(state, holder.host)}: this host will switch to another subnet automatically`;
      const { wireGuard } = hostEncryption(state, host);
      return {
        host: hostName(state, host),
        hostId: host,
        state: hostState(state, host),
        path: checkup?.echo ? (lease?.path ?? null) : null,
        addresses: lease ? blockText(lease.block) : null,
        ...(wireGuard && { wireGuard }),
        faults: [
          ...faults,
          ...(lease && holder !== lease ? [conflict] : []),
          ...encryptionFaults(state, host),
          ...natFaults(state, host),
        ],
      };
    }),
    pairs: parts.flatMap(({ host, reached }) => reached.map((one) => pairOf(state, host, one))),
    advice: [
      ...exposureLines(state),
      ...demotionTexts(state),
      unheardText(state),
      discoveryText(state),
      unencryptedText(state),
      slowHostsText(state),
      oldProxyText(state),
      ...overuseTexts(state),
      ...tooOldNotes(state),
      ...parts.map((part) => slowPathText(state, part)),
    ].filter((text) => text !== null),
  };
}

const slowPathText = (state: State, { host, checkup }: Part): string | null =>
  checkup?.hindrance
    ? `the overlay network's fast path is off on ${hostName(state, host)}, so traffic between containers is slower: ${checkup.hindrance}`
    : null;

function encryptionFaults(state: State, host: HostId): string[] {
  if (hostEncryption(state, host).traffic === 'cut-off')
    return [`its containers are cut off from the encrypted network, since ${unableText(state, [host])}`];
  const unmet = host === state.self ? unmetText(state, networksNeedingEncryption(state)) : null;
  return unmet === null ? [] : [unmet];
}

function natFaults(state: State, host: HostId): string[] {
  const found = noCallBack(state, host) ?? secondSite(state, host);
  return found ? [`${found.text}: ${found.cause}`] : [];
}

function slowHostsText(state: State): string | null {
  const { isOn, members } = changeoverOf(state);
  const slow = members.filter((host) => hostEncryption(state, host).wireGuard === 'wireguard-go');
  return isOn && slow.length > 0 ? slowText(slow.map((host) => hostName(state, host)).sort()) : null;
}

type Pair = NetworkInfo['pairs'][number];

function encryptionOf(state: State, from: HostId, { host, overlay }: Reached): Pair['encryption'] {
  const { isOn, unable, open } = changeoverOf(state);
  if (isOn && (unable.includes(from) || unable.includes(host))) return 'cut-off';
  if (open.get(from)?.includes(host)) return 'changing';
  if (!isOn) return undefined;
  return overlay && 'fault' in overlay && overlay.fault === 'closed' ? 'down' : 'encrypted';
}

function encryptionFault(state: State, to: string, encryption: Pair['encryption']): string | null {
  const fix = `allow UDP ${WIREGUARD_PORT} between the hosts`;
  if (encryption === 'cut-off')
    return `containers of ${to} cannot be reached, since one of the two hosts cannot encrypt`;
  if (encryption === 'down') return `containers of ${to} cannot be reached through WireGuard: ${fix}`;
  return encryption === 'changing' && changeoverOf(state).isOn
    ? `traffic is not encrypted yet: ${fix}`
    : null;
}

function pairOf(state: State, from: HostId, reached: Reached): Pair {
  const { underlayMicros, overlay } = reached;
  const [to, isReached] = [hostName(state, reached.host), underlayMicros !== null];
  const encryption = encryptionOf(state, from, reached);
  // The agent of a host behind NAT is reached through WireGuard too.
  const isWireGuardTried = isReached || wayBetween(state, from, reached.host) === 'tunnel';
  return {
    from: hostName(state, from),
    to,
    underlayMs: underlayMicros === null ? null : underlayMicros / 1000,
    overlayMs: overlay && 'micros' in overlay ? overlay.micros / 1000 : null,
    ...(encryption && { encryption }),
    fault: (isWireGuardTried && encryptionFault(state, to, encryption)) || faultOf(to, isReached, overlay),
  };
}

function faultOf(to: string, isReached: boolean, overlay: Reached['overlay']): string | null {
  if (!isReached)
    return `the agent of ${to} cannot be reached over TCP: check firewalls and routes between the hosts`;
  if (!overlay || 'micros' in overlay) return null;
  if (overlay.fault === 'silent')
    return `the agent of ${to} did not answer the check in time: its host may be very busy, so try again`;
  return overlay.fault === 'closed'
    ? `containers of ${to} cannot be reached: allow UDP ${TUNNEL_PORT} between the hosts, and with --network host-gw also allow traffic between container addresses`
    : `large packets to containers of ${to} are lost, because the network between the hosts has a smaller MTU than configured: lower the MTU on both hosts, for example with \`shoal agent --mtu 1400\``;
}
