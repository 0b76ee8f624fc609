/** The routes for the mesh's networks, and for encryption between hosts. */

/** UDP port of WireGuard, which carries the tunnel's packets when the network is encrypted */
export const WIREGUARD_PORT = 7949;

export const ENCRYPT_COMMAND = 'shoal network encrypt on';

export interface NetworkRoutes {
  /** Lists the networks that operators have made or services name. */
  'GET /networks': { out: ListedNetwork[] };
  /** Tells whether traffic between containers of different hosts is encrypted, and what is missing for it. */
  'GET /networks/encryption': { out: EncryptionInfo };
  /** Turns encryption on or off, and answers before the hosts have changed over. Only `traffic` says that they have. */
  'POST /networks/encryption': { body: { isOn: boolean }; out: EncryptionInfo };
}

/** `mixed`: some pairs of hosts have not changed over, or a host cannot encrypt. */
export type Traffic = 'encrypted' | 'plain' | 'mixed';

export interface ListedNetwork {
  name: string;
  id: string;
  services: string[];
  isInternal: boolean;
  isAttachable: boolean;
  /** the network has Docker's option `encrypted`, so encryption cannot be turned off */
  needsEncryption: boolean;
  /** between hosts; the same for all networks */
  traffic: Traffic;
}

export interface EncryptionInfo {
  /** the setting */
  isOn: boolean;
  traffic: Traffic;
  /** why encryption cannot be turned on now; null: it can */
  obstacle: string | null;
  hosts: ({ host: string } & HostEncryption)[];
  /** number of pairs of hosts that do not yet follow the setting */
  openPairs: number;
  /** the first 100 of these pairs; `isAway`: one of the two hosts has failed, so waiting does not help */
  pairs: { hosts: [string, string]; isAway: boolean }[];
}

export interface HostEncryption {
  /** null: the host cannot encrypt */
  wireGuard: 'kernel' | 'wireguard-go' | null;
  /** towards the other hosts; `cut-off`: encryption is on and the host cannot encrypt, so no other host's containers talk to it */
  traffic: Traffic | 'cut-off';
}

const MOST_NAMED = 8;

/** Joins names with commas, and counts those beyond the first few. */
export function fewOf(names: readonly string[], total = names.length): string {
  const named = names.slice(0, MOST_NAMED);
  return named.join(', ') + (total > named.length ? ` and ${total - named.length} more` : '');
}

/** Says in one line why `traffic` is `mixed`, and what to do. */
export function mixedText({ isOn, hosts, pairs, openPairs, obstacle }: EncryptionInfo): string {
  const cutOff = hosts.filter(({ traffic }) => traffic === 'cut-off').map(({ host }) => host);
  const named = fewOf(
    pairs.map((pair) => pair.hosts.join(' <-> ')),
    openPairs,
  );
  const fixes = [
    isOn && pairs.some(({ isAway }) => !isAway) && `allow UDP ${WIREGUARD_PORT} between these hosts`,
    pairs.some(({ isAway }) => isAway) && 'start or remove the failed hosts',
  ].filter(Boolean);
  return [
    cutOff.length > 0 && `the containers of ${fewOf(cutOff)} are cut off, since ${obstacle}`,
    openPairs > 0 &&
      `${named} ${openPairs > 1 ? 'are' : 'is'} ${isOn ? 'not encrypted yet' : 'still changing over'}: ${fixes.join(', and ') || 'run `shoal doctor`'}`,
  ]
    .filter(Boolean)
    .join('; ');
}

export const slowText = (hosts: readonly string[]): string =>
  `${fewOf(hosts)} ${hosts.length > 1 ? 'have' : 'has'} no WireGuard in the kernel, so the slower wireguard-go encrypts there: Linux 5.6 and later have the module`;

/** The fix for a host without WireGuard's programs. */
export const INSTALL_TEXT =
  'install wireguard-tools there, and wireguard-go too if the kernel has no WireGuard';

/** Reads the value of Docker's option `encrypted`, which is usually empty. */
export const asksForEncryption = (value: string | undefined): boolean =>
  value !== undefined && !/^(?:false|0)$/i.test(value);
