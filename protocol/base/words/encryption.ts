/** Describes the state of encryption between hosts. */
import type { EncryptionInfo } from '../contract/encryption.ts';
import { shortList } from '../text/few-of.ts';

/** UDP port of WireGuard, which carries the tunnel's packets when the network is encrypted */
export const WIREGUARD_PORT = 7949;

export const ENCRYPT_COMMAND = 'shoal network encrypt on';
export const NO_ENCRYPTION_COMMAND = 'shoal network encrypt off';

export const SITES_NEED_ENCRYPTION_TEXT = 'a mesh with sites needs encryption';

/** Says in one line why `traffic` is `mixed`, and what to do. */
export function describeMixedEncryption({ isOn, hosts, pairs, openPairs, obstacle }: EncryptionInfo): string {
  const cutOff = hosts.filter(({ traffic }) => traffic === 'cut-off').map(({ host }) => host);
  const named = shortList(
    pairs.map((pair) => pair.hosts.join(' <-> ')),
    undefined,
    openPairs,
  );
  const fixes = [
    isOn && pairs.some(({ isAway }) => !isAway) && `allow UDP ${WIREGUARD_PORT} between these hosts`,
    pairs.some(({ isAway }) => isAway) && 'start or remove the failed hosts',
  ].filter(Boolean);
  return [
    cutOff.length > 0 && `the containers of ${shortList(cutOff)} are cut off, since ${obstacle}`,
    openPairs > 0 &&
      `${named} ${openPairs > 1 ? 'are' : 'is'} ${isOn ? 'not encrypted yet' : 'still switching'}: ${fixes.join(', and ') || 'run `shoal doctor`'}`,
  ]
    .filter(Boolean)
    .join('; ');
}

export const slowWireGuardWarning = (hosts: readonly string[]): string =>
  `${shortList(hosts)} ${hosts.length > 1 ? 'have' : 'has'} no WireGuard in the kernel, so the slower wireguard-go encrypts there: Linux 5.6 and later have the module`;

/** The fix for a host without WireGuard's programs. */
export const INSTALL_WIREGUARD_ADVICE =
  'install wireguard-tools there, and wireguard-go too if the kernel has no WireGuard';

export const INSTALL_WIREGUARD_COMMAND = 'apt install --no-install-recommends wireguard-tools';

/** Reads the value of Docker's option `encrypted`, which is usually empty. */
export const asksForEncryption = (value: string | undefined): boolean =>
  value !== undefined && !/^(?:false|0)$/i.test(value);
