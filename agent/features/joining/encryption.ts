/**
 * Keeps a host that cannot encrypt from making or joining an encrypted mesh, and turns encryption on for
 * sites.
 */

import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import {
  ENCRYPT_COMMAND,
  SITES_NEED_ENCRYPTION_TEXT,
  WIREGUARD_PORT,
} from '../../../protocol/base/words/encryption.ts';
import { reachabilityOf } from '../../../protocol/membership/verdict/reachability.ts';
import { hasSites, siteOf } from '../../../protocol/membership/verdict/sites.ts';
import { liveHosts, sortedNames } from '../../../protocol/membership/verdict/view.ts';
import { blockOfHost } from '../../../protocol/model/leases.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../../protocol/model/objects/types/encryption.ts';
import { isMeshEncryptionOn } from '../../../protocol/network/overlay/encrypted.ts';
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
  const lack = member.loop.read(isMeshEncryptionOn) ? await lackOf(member) : null;
  return (
    lack &&
    `the mesh's network is encrypted, and this host's containers would be cut off from it, since ${lack}`
  );
}

const turnOn = (member: Core): Promise<unknown> =>
  submitCommand(member, {
    command: 'putObject',
    type: encryptionType.type,
    name: ENCRYPTION_OBJECT_NAME,
    value: { isOn: true },
  });

/**
 * Turns encryption on for a new mesh before its network starts, so that containers get the smaller MTU from
 * the beginning.
 */
export async function encryptNewMesh(member: EncryptionContext, isAsked: boolean): Promise<void> {
  const hasSite = member.loop.read(hasSites);
  if (!isAsked && !hasSite) return;
  const lack = await lackOf(member);
  if (lack !== null)
    throw new Error(
      hasSite ? `${SITES_NEED_ENCRYPTION_TEXT}, but ${lack}` : `--encrypt cannot be used, since ${lack}`,
    );
  await turnOn(member);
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
  await retry(() => turnOn(member), { everyMs: LOOK_MS, forMs: FIND_MS }).catch((error) => {
    throw new Error(`${SITES_NEED_ENCRYPTION_TEXT}, but ${errorText(error)}`);
  });
}

/** Lists the live hosts of other sites with which WireGuard has made no handshake. */
const withoutTunnel = (state: State): HostId[] =>
  liveHosts(state).filter((host) => {
    const block = blockOfHost(state, host);
    const isNeeded = block !== undefined && ['public', 'tunnel'].includes(reachabilityOf(state, host));
    return isNeeded && !state.network.up?.greeted?.includes(block);
  });

/** Waits for the tunnels of a new member to other sites. Returns a line if some stay down. */
export async function waitForSiteTunnels({ loop, network }: EncryptionContext): Promise<string[]> {
  const missing = (): string[] => loop.read((state) => sortedNames(state, withoutTunnel(state)));
  if (!network || (await until(() => missing().length === 0, { everyMs: LOOK_MS, forMs: TUNNEL_MS })))
    return [];
  return [
    `the tunnel to ${shortList(missing())} is not up yet: open UDP ${WIREGUARD_PORT} on the hosts with public addresses, and check with \`shoal doctor --network\``,
  ];
}
