/** The routes for the mesh's networks, and for encryption between hosts. */

export interface NetworkApiRoutes {
  /** Lists the networks that operators have made or services name. */
  'GET /networks': { out: ListedNetwork[] };
  /** Tells whether traffic between containers of different hosts is encrypted, and what is missing for it. */
  'GET /networks/encryption': { out: EncryptionInfo };
  /**
   * Turns encryption on or off, and answers before the hosts have switched. `traffic` shows when they have.
   */
  'POST /networks/encryption': { body: { isOn: boolean }; out: EncryptionInfo };
}

/** `mixed`: some pairs of hosts have not switched yet, or a host cannot encrypt. */
export type TrafficEncryption = 'encrypted' | 'plain' | 'mixed';

export interface ListedNetwork {
  name: string;
  id: string;
  services: string[];
  isInternal: boolean;
  isAttachable: boolean;
  /** the network has Docker's option `encrypted`, so encryption cannot be turned off */
  needsEncryption: boolean;
  /** whether traffic between hosts is encrypted; the same for all networks */
  traffic: TrafficEncryption;
}

export interface EncryptionInfo {
  /** the setting */
  isOn: boolean;
  /** present if no setting is stored: encryption turns on once all pairs of hosts have made a handshake */
  isPending?: true;
  traffic: TrafficEncryption;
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
  /**
   * towards the other hosts; `cut-off`: encryption is on and the host cannot encrypt, so no other host's
   * containers talk to it
   */
  traffic: TrafficEncryption | 'cut-off';
}
