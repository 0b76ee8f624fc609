/** Keeps a host that cannot encrypt from making or joining an encrypted mesh. */

import { encryption, OVERLAY } from '../../../protocol/model/objects/types/encryption.ts';
import { isEncrypted } from '../../../protocol/network/overlay/encrypted.ts';
import type { FirewallCheck } from '../../drivers/network/firewall-check.ts';
import type { Network } from '../../drivers/network/network.ts';
import { type Core, commandAt } from '../../loop/core.ts';

export interface Encrypting extends Core {
  network: Network | null;
  firewall: Pick<FirewallCheck, 'chainsFault'>;
}

/** Returns why this host cannot encrypt, or null. */
async function lackOf({ network, firewall }: Encrypting): Promise<string | null> {
  const lack = network
    ? await network.tryWireGuard()
    : 'no overlay network, which needs Docker on this machine';
  return lack === null ? firewall.chainsFault() : `this host has ${lack}`;
}

/** Returns one line if the mesh is encrypted and this host's containers would be cut off. */
export async function cutOffText(member: Encrypting): Promise<string | null> {
  const lack = member.loop.read(isEncrypted) ? await lackOf(member) : null;
  return (
    lack &&
    `the mesh's network is encrypted, and this host's containers would be cut off from it, since ${lack}`
  );
}

/** Turns encryption on for a new mesh before its network starts, so that containers get the smaller MTU from the beginning. */
export async function beginEncrypted(member: Encrypting): Promise<void> {
  const lack = await lackOf(member);
  if (lack !== null) throw new Error(`--encrypt cannot be used, since ${lack}`);
  await commandAt(member, {
    command: 'putObject',
    type: encryption.type,
    name: OVERLAY,
    value: { isOn: true },
  });
}
