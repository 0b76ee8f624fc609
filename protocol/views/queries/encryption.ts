/** Encryption between hosts as the API shows it, and its faults. */

import type { EncryptionInfo } from '../../base/contract/encryption.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hlcWall } from '../../base/time.ts';
import { ENCRYPT_COMMAND, INSTALL_WIREGUARD_COMMAND, WIREGUARD_PORT } from '../../base/words/encryption.ts';
import { hostsToUpgrade } from '../../membership/verdict/level.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { isHostJoining } from '../../membership/verdict/unproven.ts';
import { hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { awaitsFirstHandshake, blockLeasesOf, blockOfHost } from '../../model/leases.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { encryptionType } from '../../model/objects/types/encryption.ts';
import {
  cannotEncryptText,
  encryptionProgress,
  hostEncryption,
  listHostNames,
  whyMeshCannotEncrypt,
} from '../../network/overlay/changeover.ts';
import { isMeshEncryptionPending } from '../../network/overlay/encrypted.ts';
import { withoutHandshake } from '../../network/overlay/handshakes.ts';
import { networksToEncrypt } from '../../network/overlay/needs-encryption.ts';

const MAX_PAIRS = 100;
/** Time that a changeover or a new host may take before it counts as a fault. */
const GRACE_MS = 20_000;

export function encryptionInfo(state: State): EncryptionInfo {
  const { isOn, members, cutOff, open } = encryptionProgress(state);
  const nameOf = (host: HostId): string => hostName(state, host);
  const pairs = [...open]
    .flatMap(([host, others]) => others.filter((other) => host < other).map((other) => [host, other]))
    .map((pair) => ({
      hosts: pair.map(nameOf).sort() as [string, string],
      isAway: pair.some((host) => hostState(state, host) === 'failed'),
    }))
    .sort((a, b) => Number(a.isAway) - Number(b.isAway) || (a.hosts.join() < b.hosts.join() ? -1 : 1));
  const isMixed = pairs.length > 0 || cutOff.length > 0;
  return {
    isOn,
    ...(state.config.network && isMeshEncryptionPending(state) && { isPending: true }),
    traffic: isMixed ? 'mixed' : isOn ? 'encrypted' : 'plain',
    obstacle: whyMeshCannotEncrypt(state),
    hosts: members
      .map((host) => ({ host: nameOf(host), ...hostEncryption(state, host) }))
      .sort((a, b) => (a.host < b.host ? -1 : 1)),
    openPairs: pairs.length,
    pairs: pairs.slice(0, MAX_PAIRS),
  };
}

/** False for a failed host, which is a fault of its own, and for one whose network has only just begun. */
const isDue = (state: State, host: HostId): boolean =>
  hostState(state, host) !== 'failed' &&
  !isHostJoining(state, host) &&
  state.wall - (blockLeasesOf(state).of.get(host)?.since ?? 0) > GRACE_MS;

interface Fault {
  isCutOff: boolean;
  text: string;
  /** the cause with its fix */
  cause: string | null;
}

/** Returns why a host does not follow the setting `on`, once it has had time for that. */
export function encryptionFault(state: State, host: HostId): Fault | null {
  const { isOn, cutOff, open } = encryptionProgress(state);
  if (!isOn || !isDue(state, host)) return null;
  const name = hostName(state, host);
  if (cutOff.includes(host)) {
    const text = `the containers of ${name} are cut off from the encrypted network`;
    return { isCutOff: true, text, cause: cannotEncryptText(state, [host]) };
  }
  const cause = `the WireGuard tunnel is not connected: allow UDP ${WIREGUARD_PORT} between these hosts`;
  if (awaitsFirstHandshake(state, host))
    return {
      isCutOff: true,
      text: `${name} gets no tasks until it reaches the other hosts' containers`,
      cause,
    };
  const others = open.get(host)?.filter((other) => isDue(state, other)) ?? [];
  if (
    others.length === 0 ||
    state.wall - clampToPast(state, hlcWall(loadObjects(state, encryptionType)[0]?.stamp ?? 0)) < GRACE_MS
  )
    return null;
  return {
    isCutOff: false,
    text: `traffic between ${name} and ${listHostNames(state, others)} is not encrypted yet`,
    cause,
  };
}

/**
 * Returns how a host keeps a mesh without a setting from turning encryption on (rule X11). A host that is
 * down or not upgraded is a fault of its own, and a single host on the overlay network sends no packets.
 */
export function pendingEncryptionFault(state: State, host: HostId): { cause: string; fix: string } | null {
  if (!isMeshEncryptionPending(state) || hostsToUpgrade(state).length > 0) return null;
  const { of } = blockLeasesOf(state);
  const hasHadTime = (one: HostId): boolean =>
    hostState(state, one) === 'alive' &&
    !isHostJoining(state, one) &&
    state.wall - (of.get(one)?.handshakes?.since ?? of.get(one)?.since ?? 0) >
      state.config.tunables.handshakeGraceMs;
  const senders = liveHosts(state).filter((one) => blockOfHost(state, one) !== undefined && hasHadTime(one));
  if (senders.length < 2 || !hasHadTime(host)) return null;
  const { unable } = encryptionProgress(state);
  const name = hostName(state, host);
  if (unable.includes(host)) {
    const lease = of.get(host);
    const install = `: on Debian and Ubuntu, \`${INSTALL_WIREGUARD_COMMAND}\` installs it`;
    return {
      cause: cannotEncryptText(state, [host]) ?? '',
      fix: `make WireGuard work on ${name}${lease?.settled && !lease.obstacle ? install : ''}`,
    };
  }
  const others = withoutHandshake(state, host, senders).filter((other) => !unable.includes(other));
  if (others.length === 0) return null;
  return {
    cause: `WireGuard does not connect ${name} with ${listHostNames(state, others)}`,
    fix: `allow UDP ${WIREGUARD_PORT} between these hosts`,
  };
}

/** Returns why networks that ask for encryption have none. A partition or a rollback can bring that about. */
export function unmetEncryptionText(state: State, networks: readonly string[]): string | null {
  if (networks.length === 0 || encryptionProgress(state).isOn) return null;
  const asks = networks.length > 1 ? `networks ${shortList(networks)} ask` : `network ${networks[0]} asks`;
  return `${asks} for encryption, which is off: run \`${ENCRYPT_COMMAND}\``;
}

/** Lists the faults for every answer of the API. All open pairs share one line. */
export function encryptionWarnings(state: State): string[] {
  const { isOn, cutOff: unable, open } = encryptionProgress(state);
  if (!isOn) return [unmetEncryptionText(state, networksToEncrypt(state))].filter((text) => text !== null);
  const cutOff = unable.filter((host) => isDue(state, host));
  const late = [...open.keys()].filter((host) => encryptionFault(state, host));
  return [
    ...(cutOff.length > 0
      ? [`containers are cut off from the encrypted network, since ${cannotEncryptText(state, cutOff)}`]
      : []),
    ...(late.length > 0
      ? [
          `some traffic of ${listHostNames(state, late)} is not encrypted yet: \`shoal doctor\` lists the pairs`,
        ]
      : []),
  ];
}
