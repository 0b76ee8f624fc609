/** Decides whether the host that `host add` sets up must encrypt. */

import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import { isPublicIpv4 } from '../../../protocol/base/formats/public-address.ts';
import { dataOf, type Facts, runWithAgent } from './facts.ts';
import { flagValue } from './flags.ts';
import type { Shell } from './shell.ts';

/** Returns a public address at which other hosts may reach this one. `outer`: its address outside of NAT. */
export function publicAddressOf(facts: Facts, flags: readonly string[], outer?: string): string | undefined {
  const advertised = flagValue('--advertise', flags);
  return (advertised === undefined ? [...facts.addresses, outer ?? ''] : [advertised]).find(isPublicIpv4);
}

/** Asks the host's own agent, for a mesh that this machine does not know. */
export const encryptionAt = async (shell: Shell): Promise<{ isOn: boolean } | undefined> => {
  const { out } = await runWithAgent(shell, 'shoal hosts --json');
  const hosts = dataOf<HostInfo[]>(out);
  return hosts && { isOn: hosts.some(({ encryption }) => encryption !== undefined) };
};
