/**
 * Derives what this host's lease says of encryption: its public key, and the hosts that it may still send
 * plain packets to (rules X1, X2).
 */
import type { IpBlock } from '../../base/addresses/range.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hostState } from '../../membership/verdict/view.ts';
import { type LeaseBody, MAX_UNENCRYPTED_PEERS } from '../../rows/records/lease.ts';
import { isMeshEncryptionOn } from './encrypted.ts';
import { networksToEncrypt } from './needs-encryption.ts';
import type { BlockLease, BlockLeases } from './state.ts';

export const allowsUnencrypted = (from: LeaseBody, to: LeaseBody): boolean =>
  from.plainWith?.includes(to.block) ?? true;

/** Returns the fields that this host's lease should have now. `own`: its present lease, if any. */
export function leaseEncryptionFields(
  state: State,
  { holders }: BlockLeases,
  own: LeaseBody | undefined,
): Pick<LeaseBody, 'wireGuard' | 'plainWith'> {
  // A host without the overlay network cannot follow the setting, so it must not count as encrypted.
  if (!state.config.network) return { wireGuard: undefined, plainWith: undefined };
  const { up } = state.network;
  const wireGuard = up ? up.wireGuard : own?.wireGuard;
  if (!isMeshEncryptionOn(state)) return { wireGuard, plainWith: undefined };
  // A new host has no connections to keep.
  if (!own?.settled) return { wireGuard, plainWith: [] };
  const isWaitedFor = (block: IpBlock): boolean => {
    const peer = holders.get(block);
    // A host without a key would never make a handshake.
    return (
      peer?.wireGuard !== undefined && mayStayPlain(state, peer.host) && !up?.encryptedTo?.includes(block)
    );
  };
  const plain = (lease: BlockLease): IpBlock[] =>
    lease.settled && allowsUnencrypted(lease, own) ? [lease.block] : [];
  const before = own.plainWith ?? [...holders.values()].flatMap(plain).slice(0, MAX_UNENCRYPTED_PEERS);
  return { wireGuard, plainWith: before.filter(isWaitedFor) };
}

/**
 * A failed host may return behind a closed port. But a network that demands encryption can be created while
 * that host is away, and must not turn plain when it returns.
 */
function mayStayPlain(state: State, host: HostId): boolean {
  if (host === state.self || hostState(state, host) === 'left') return false;
  return hostState(state, host) !== 'failed' || networksToEncrypt(state).length === 0;
}
