/** The agent's settings. `startup/settings.ts` reads them. */
import type { AddressRange } from '../../protocol/base/addresses/range.ts';
import type { SocketAddress } from '../../protocol/base/identity.ts';

export interface Settings {
  dataDir: string;
  /** folder that a reboot empties; it holds the boot id */
  runDir: string;
  /** home folder of the SSH account for user logins; null: this agent admits no users */
  usersDir: string | null;
  name: string;
  labels: Record<string, string>;
  listen: SocketAddress;
  advertise: string;
  /** false: the agent chooses its address */
  isAddressGiven: boolean;
  /** true if no address was given, and this host has no default route yet from which to choose an address */
  isAddressAwaited: boolean;
  /** names or addresses of members, to find the mesh again after all hosts have changed their addresses */
  seeds: SocketAddress[];
  /** file with an invite that this host joins with by itself */
  inviteFile: string | null;
  engine: string;
  socket: string;
  http: SocketAddress | null;
  dns: SocketAddress[];
  domain: string;
  /** auto: vxlan where this host supports it */
  network: 'auto' | 'vxlan' | 'host-gw' | 'none';
  /** null: choose a range that overlaps no route of this host */
  networkRange: AddressRange | null;
  /** MTU of the network between the hosts; null: that of the advertised address's device */
  mtu: number | null;
  rebalances: boolean;
  /**
   * how long new tasks are watched if neither service nor command says so; null: as the protocol's defaults
   * say
   */
  monitorMs: number | null;
  /** how long a release stays on trial after its deploy; null: as the protocol's defaults say */
  trialMs: number | null;
  /** how long a replica must be spare before autoscaling removes it; null: as the protocol's defaults say */
  autoscaleWaitMs: number | null;
  /** how long a DNS challenge stands on the name servers before the CA is asked to check it */
  challengeDelayMs: number;
  logLevel: string;
}
