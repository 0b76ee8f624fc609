import type { HostId, MeshId, SocketAddress } from '../../../protocol/base/identity.ts';
import type { MeshCertificate } from '../../../protocol/rows/trust/certificate.ts';
import type { Crypto } from '../../../protocol/rows/trust/crypto.ts';
import type { MembershipStatus } from './cutoff.ts';
import type { CallStream } from './frame-stream.ts';
import type { IsMemberAliveAt } from './limits.ts';
import type { HandshakeContext } from './welcome.ts';

export interface TransportCallbacks {
  /**
   * A host is connected: certificates are verified, and the link works both ways. For an inbound link, `port`
   * is the peer's source port.
   */
  peerUp(
    host: HostId,
    link: { chain: MeshCertificate[]; address: string; port: number; inbound: boolean },
  ): void;
  /** The last connection to a host has ended. */
  peerDown(host: HostId): void;
  /**
   * A host sent a message with send(). If this returns a promise, no more is read from that host until it
   * resolves.
   */
  frame(from: HostId, bytes: Uint8Array): Promise<void> | undefined;
  /** A flooded message arrived; `from` is the neighbour that passed it on. */
  flood(from: HostId, bytes: Uint8Array): void;
  /** A host opened a call. */
  call(from: HostId, stream: CallStream): void;
}

export interface TransportOptions {
  /** Ed25519 */
  identity: { host: HostId; signing: { seed: Uint8Array } };
  mesh: MeshId;
  /** this host's own certificate first */
  chain: MeshCertificate[];
  crypto: Pick<Crypto, 'verify' | 'hash'>;
  /** port 0: the system chooses */
  listen: SocketAddress;
  events: TransportCallbacks;
  admitter?: HandshakeContext['admitter'];
  /**
   * returns a peer's membership; called for each call, and for all connections once a second and when the
   * members change
   */
  standing?: (chain: MeshCertificate[]) => MembershipStatus;
  lives?: IsMemberAliveAt;
  /** Unix ms */
  wall?: () => number;
  /** idle timeout of on-demand links */
  idleMs?: number;
  log?: (line: string) => void;
}
