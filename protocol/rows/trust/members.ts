/** Reads keys and roles of members from the certificates in their own records. */
import type { HostId, MeshId } from '../../base/identity.ts';
import type { Millis } from '../../base/time.ts';
import { decodeChain, verifyChain } from './certificate.ts';
import type { Crypto } from './crypto.ts';

export interface MemberIdentity {
  host: HostId;
  publicKey: Uint8Array;
  dh: Uint8Array;
  role: 'operator' | 'worker';
}

/** Reads and checks a chain. Returns null if it does not prove that this host is a member of this mesh. */
export function memberFromChain(
  chain: Uint8Array,
  host: HostId,
  mesh: MeshId,
  crypto: Crypto,
  wall: Millis,
): MemberIdentity | null {
  try {
    const certificates = decodeChain(chain);
    // Ignore `notBefore`: a certificate that exists is valid already, even if this host's clock is at 1970.
    const begun = Math.max(wall, ...certificates.map((certificate) => certificate.notBefore));
    const verdict = verifyChain(certificates, mesh, crypto, begun);
    if (!verdict.ok || verdict.host !== host || !verdict.dh) return null;
    return { host, publicKey: verdict.subject, dh: verdict.dh, role: verdict.role };
  } catch {
    return null;
  }
}
