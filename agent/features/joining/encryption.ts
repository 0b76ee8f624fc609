/** Encrypts a new mesh, and keeps a host that cannot encrypt from joining an encrypted one. */

import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import {
  ENCRYPT_COMMAND,
  NO_ENCRYPTION_COMMAND,
  SITES_NEED_ENCRYPTION_TEXT,
  WIREGUARD_PORT,
} from '../../../protocol/base/words/encryption.ts';
import { reachabilityOf } from '../../../protocol/membership/verdict/reachability.ts';
import { hasSites, siteOf } from '../../../protocol/membership/verdict/sites.ts';
import { isOnlyMember, liveHosts, sortedNames } from '../../../protocol/membership/verdict/view.ts';
import { blockOfHost } from '../../../protocol/model/leases.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../../protocol/model/objects/types/encryption.ts';
import { whyNoMemberEncrypts } from '../../../protocol/network/overlay/changeover.ts';
import { isMeshEncryptionOn, isMeshEncryptionPending } from '../../../protocol/network/overlay/encrypted.ts';
import { wireGuardOf } from '../../../protocol/network/overlay/encryption.ts';
import { errorText } from '../../base/system/error-text.ts';
import { retry, until } from '../../base/waiting.ts';
import type { FirewallCheck } from '../../drivers/network/firewall-check.ts';
import type { OverlayDriver } from '../../drivers/network/network.ts';
import { type Core, submitCommand } from '../../loop/core.ts';

const LOOK_MS = 200;
/** A member finds WireGuard within 4 s of its installation. */
const FIND_MS = 6_000;
const TUNNEL_MS = 20_000;

export interface EncryptionContext extends Core {
  network: OverlayDriver | null;
  firewall: Pick<FirewallCheck, 'chainsFault'>;
  closing: AbortSignal;
}

/** Returns why this host cannot encrypt, or null. */
async function lackOf({ network, firewall }: EncryptionContext): Promise<string | null> {
  const lack = network
    ? await network.tryWireGuard()
    : 'no overlay network, which needs Docker on this machine';
  return lack === null ? firewall.chainsFault() : `this host has ${lack}`;
}

/** Returns a message if the mesh is encrypted and this host's containers would be cut off. */
export async function whyCannotJoinEncrypted(member: EncryptionContext): Promise<string | null> {
  const { loop } = member;
  if (!loop.read(isMeshEncryptionOn)) return null;
  let lack = await lackOf(member);
  if (lack === null) {
    // The first host has needed no WireGuard so far, and may have got it only a moment ago.
    const ofMembers = () =>
      loop.read((state) => (isMeshEncryptionOn(state) ? whyNoMemberEncrypts(state) : null));
    await until(() => ofMembers() === null, { everyMs: LOOK_MS, forMs: FIND_MS });
    lack = ofMembers();
  }
  return (
    lack &&
    `the mesh's network is encrypted, and this host's containers would be cut off from it, since ${lack}; to do without encryption, run \`${NO_ENCRYPTION_COMMAND}\` on a member`
  );
}

const SETTING = { type: encryptionType.type, name: ENCRYPTION_OBJECT_NAME };

const setEncryption = (member: Core, isOn: boolean): Promise<unknown> =>
  submitCommand(member, { command: 'putObject', ...SETTING, value: { isOn } });

/**
 * Stores the setting of a new mesh before its network starts, so that containers get the right MTU from the
 * beginning. Unless encryption is asked for, a single host needs no WireGuard, and one without the overlay
 * network stores nothing, since hosts like it could not join.
 */
export async function encryptNewMesh(member: EncryptionContext, isAsked: boolean | undefined): Promise<void> {
  const hasSite = member.loop.read(hasSites);
  if (hasSite && isAsked === false) throw new Error(`${SITES_NEED_ENCRYPTION_TEXT}: omit --no-encrypt`);
  const lack = isAsked || hasSite ? await lackOf(member) : null;
  if (lack !== null)
    throw new Error(
      hasSite ? `${SITES_NEED_ENCRYPTION_TEXT}, but ${lack}` : `--encrypt cannot be used, since ${lack}`,
    );
  if (isAsked === false) await setEncryption(member, false);
  else if (member.loop.read(({ config }) => config.network)) {
    await setEncryption(member, true);
    // The core refuses these changes for a mesh that needs encryption, or that cannot have it.
    if (!isAsked) followFirstOverlay(member).catch(() => undefined);
  }
}

/** Takes the default back while the first host's overlay network does not start, since no host could join. */
async function followFirstOverlay(member: EncryptionContext): Promise<void> {
  const { loop, closing } = member;
  const waitFor = (holds: (state: State) => unknown) =>
    until(() => loop.read(holds), { everyMs: LOOK_MS, signal: closing, ref: false });
  if (!(await waitFor(({ network }) => network.up || network.failure))) return;
  if (loop.read((state) => state.network.up || !isMeshEncryptionOn(state))) return;
  await submitCommand(member, { command: 'removeObject', ...SETTING });
  if (!(await waitFor((state) => state.network.up || !isMeshEncryptionPending(state)))) return;
  // Several hosts switch by themselves once they have made their handshakes (rule X11).
  if (loop.read((state) => isMeshEncryptionPending(state) && isOnlyMember(state)))
    await setEncryption(member, true);
}

/**
 * Turns encryption on before a joining host with a site starts its network (rule T13). Throws a one-line
 * error if that is not possible.
 */
export async function encryptForSite(member: EncryptionContext): Promise<void> {
  const { loop } = member;
  if (loop.read((state) => siteOf(state, state.self) === '' || isMeshEncryptionOn(state))) return;
  const lack = await lackOf(member);
  if (lack !== null) throw new Error(`${SITES_NEED_ENCRYPTION_TEXT}, but ${lack}`);
  if (loop.read(({ identity }) => identity.role) === 'worker')
    throw new Error(`${SITES_NEED_ENCRYPTION_TEXT}: run \`${ENCRYPT_COMMAND}\` on an operator host first`);
  await retry(() => setEncryption(member, true), { everyMs: LOOK_MS, forMs: FIND_MS }).catch((error) => {
    throw new Error(`${SITES_NEED_ENCRYPTION_TEXT}, but ${errorText(error)}`);
  });
}

/** Lists the live hosts that are reached only through WireGuard, and with which it has made no handshake. */
const withoutTunnel = (state: State): HostId[] =>
  liveHosts(state).filter((host) => {
    const [block, way] = [blockOfHost(state, host), reachabilityOf(state, host)];
    if (host === state.self || block === undefined || way === 'none') return false;
    const isNeeded = way !== 'local' || (isMeshEncryptionOn(state) && wireGuardOf(state, host) !== undefined);
    return isNeeded && !state.network.up?.greeted?.includes(block);
  });

/** Waits for the tunnels of a new member. Returns a line if some stay down. */
export async function waitForTunnels(member: EncryptionContext): Promise<string[]> {
  const missing = (): string[] => member.loop.read((state) => sortedNames(state, withoutTunnel(state)));
  // A host that has joined by force has been told what it lacks.
  if (missing().length === 0 || (await lackOf(member)) !== null) return [];
  if (await until(() => missing().length === 0, { everyMs: LOOK_MS, forMs: TUNNEL_MS })) return [];
  const where = member.loop.read(hasSites) ? 'on the hosts with public addresses' : 'between the hosts';
  return [
    `the tunnel to ${shortList(missing())} is not up yet: open UDP ${WIREGUARD_PORT} ${where}, and check with \`shoal doctor --network\``,
  ];
}
