/**
 * An admission is a member's signed statement that it has let a host in: the member's public key, then its
 * signature (rule T10).
 */
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { encode } from '../../base/wire/codec.ts';
import { isRevoked } from '../../membership/verdict/revoked.ts';
import { keyId } from '../../rows/trust/crypto.ts';

const KEY_BYTES = 32;
export const ADMISSION_BYTES = KEY_BYTES + 64;
/** The maximum number of admissions that a host keeps and presents. */
export const MAX_ADMISSIONS = 16;

const signedBytes = ({ identity }: State, host: HostId): Uint8Array =>
  encode(['shoal pass 1', identity.mesh, host]);

export const signAdmission = (state: State, host: HostId): Uint8Array =>
  new Uint8Array([...state.crypto.publicKey, ...state.crypto.sign(signedBytes(state, host))]);

/** True if a host that is a member here, or one of `others`, has signed this admission for `host`. */
export function isAdmissionFor(
  state: State,
  host: HostId,
  admission: Uint8Array,
  others: readonly HostId[] = [],
): boolean {
  const { crypto, gossip } = state;
  const key = admission.subarray(0, KEY_BYTES);
  const by = keyId(key, crypto.hash);
  const isKnown = gossip.members.has(by) || others.includes(by);
  if (!isKnown || isRevoked(state, by)) return false;
  return crypto.verify(key, signedBytes(state, host), admission.subarray(KEY_BYTES));
}
