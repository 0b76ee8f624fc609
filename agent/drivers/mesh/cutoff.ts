/**
 * Ends the connections of revoked keys, and refuses their calls and floods (rule T2). A removed host still
 * passes the handshake: its short link carries only messages, so that the core can tell it of its removal.
 */
import type { Connection } from '@libp2p/interface';
import type { MeshCertificate } from '../../../protocol/rows/trust/certificate.ts';
import type { LinkTable, MeshLink } from './links.ts';

/** `void`: an unknown host whose certificate chain depends on a removed host */
export type MembershipStatus = 'member' | 'removed' | 'void';

export interface RevocationState {
  readonly table: LinkTable;
  readonly standing: (chain: MeshCertificate[]) => MembershipStatus;
  /** connections that were made after the removal */
  readonly short: WeakSet<Connection>;
}

/** Time for both sides to send the rows of their removals. */
const SHORT_LINK_MS = 3_000;

const REMOVED = 'that host was removed from the mesh';

/**
 * Closes a new link of a revoked key, at once or after a short time. Returns false if it is closed at once:
 * the core must then not hear of it.
 */
export function screenNewLink(
  { standing, short }: RevocationState,
  { chain, connection }: MeshLink,
): boolean {
  const found = standing(chain);
  const end = (): void => connection.abort(new Error(REMOVED));
  if (found === 'void') end();
  if (found === 'removed') {
    short.add(connection);
    setTimeout(end, SHORT_LINK_MS).unref();
  }
  return found !== 'void';
}

/**
 * Closes the connections whose key was revoked after their handshake, with all their calls. Replaced
 * connections are included.
 */
export function closeRevokedLinks({ table, standing, short }: RevocationState): void {
  for (const { host, chain, connection } of [...table.guests])
    if (host !== undefined && !short.has(connection) && standing(chain) !== 'member')
      connection.abort(new Error(REMOVED));
}

/** Returns the link if it may carry calls and floods, and throws otherwise. */
export function requireMemberLink({ standing }: RevocationState, link: MeshLink): MeshLink {
  if (standing(link.chain) !== 'member') throw new Error(REMOVED);
  return link;
}
