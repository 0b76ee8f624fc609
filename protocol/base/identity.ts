/**
 * The hash of the host's Ed25519 public key, as 25 base-36 characters. The key identifies the host; its
 * name is only a label (rule T4).
 */
export type HostId = string;

/** The hash of the mesh's root public key, as 25 base-36 characters. */
export type MeshId = string;

/** An address for both libp2p (TCP) and heartbeats (UDP), which use the same port. */
export interface SocketAddress {
  address: string;
  port: number;
}
