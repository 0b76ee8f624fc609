/**
 * The text that a new host joins with. It holds all that the host needs to prove itself to any member,
 * offline.
 */

import { tryOr } from '../../base/failures/try-or.ts';
import type { MeshId } from '../../base/identity.ts';
import { escapeBreaks } from '../../base/text/line-breaks.ts';
import type { Millis } from '../../base/time.ts';
import { decode, encode } from '../../base/wire/codec.ts';
import { sameBytes } from '../../base/wire/same.ts';
import { bytes, list, object, text, type Validator } from '../../base/wire/shape.ts';
import { chainShape, formatDuration, type MeshCertificate, verifyChain } from './certificate.ts';
import type { Crypto } from './crypto.ts';

interface Invite {
  mesh: MeshId;
  /** the certificate of the invite comes first */
  chain: MeshCertificate[];
  /** Ed25519 private key (seed, 32 bytes) of the invite: anybody who has the text can join */
  seed: Uint8Array;
  /** HOST:PORT of the members to dial first */
  addresses: string[];
}

type ParsedInvite = { ok: true; invite: Invite; certificate: MeshCertificate } | { ok: false; why: string };

const PREFIX = 'shoal1:';
const CHECKSUM_BYTES = 4;

/**
 * Writes `shoal1:` and the base64url of MessagePack data with the first bytes of its SHA-256. The checksum
 * reveals a copy with a missing character.
 */
export function formatInvite(invite: Invite, hash: Crypto['hash']): string {
  const { mesh, chain, seed, addresses } = invite;
  const body = encode({ mesh, chain, seed, addresses });
  const whole = new Uint8Array(body.length + CHECKSUM_BYTES);
  whole.set(body);
  whole.set(hash(body).subarray(0, CHECKSUM_BYTES), body.length);
  return PREFIX + whole.toBase64({ alphabet: 'base64url', omitPadding: true });
}

/**
 * Reads an invite, and ignores spaces and line breaks from a terminal. `why` is one line for the person who
 * pasted the text. Neither its signatures nor its expiry are checked.
 */
export function decodeInvite(pasted: string, hash: Crypto['hash']): ParsedInvite {
  const line = pasted.replace(/\s+/g, '');
  const version = /^shoal(\d+):/.exec(line);
  if (!version) return refuse('not an invite: an invite starts with shoal1: (make one with shoal invite)');
  if (version[0] !== PREFIX) {
    return refuse(
      `the invite has version ${version[1]}, and this shoal reads version 1: use the same version of shoal on both hosts`,
    );
  }
  const invite = readInvite(line.slice(PREFIX.length), hash);
  if (!invite) return refuse('invite is cut short or mistyped: copy the whole line again');
  const certificate = invite.chain[0];
  if (certificate?.kind !== 'invite') return refuse('not an invite: it contains no invite certificate');
  return { ok: true, invite, certificate };
}

/** Like `decodeInvite`, but the invite must be valid at the time `wall`. */
export function decodeAndVerifyInvite(
  pasted: string,
  crypto: Pick<Crypto, 'verify' | 'hash'>,
  wall: Millis,
): ParsedInvite {
  const decoded = decodeInvite(pasted, crypto.hash);
  if (!decoded.ok) return decoded;
  const { invite, certificate } = decoded;
  if (wall > certificate.notAfter) {
    return refuse(
      `invite expired ${formatDuration(wall - certificate.notAfter)} ago: ask for a new one (shoal invite)`,
    );
  }
  const verdict = verifyChain(invite.chain, invite.mesh, crypto, wall);
  return verdict.ok ? decoded : refuse(`the invite is not valid: ${verdict.why}`);
}

const refuse = (why: string): ParsedInvite => ({ ok: false, why: escapeBreaks(why) });

const inviteCheck: Validator<Invite> = object({
  mesh: text(64),
  chain: chainShape,
  seed: bytes(32, 32),
  addresses: list(text(300), 32),
});

function readInvite(letters: string, hash: Crypto['hash']): Invite | undefined {
  const whole = tryOr(undefined, () => Uint8Array.fromBase64(letters, { alphabet: 'base64url' }));
  if (!whole || whole.length <= CHECKSUM_BYTES) return undefined;
  const body = whole.subarray(0, -CHECKSUM_BYTES);
  if (!sameBytes(hash(body).subarray(0, CHECKSUM_BYTES), whole.subarray(-CHECKSUM_BYTES))) return undefined;
  return tryOr(undefined, () => inviteCheck(decode(body), 'invite'));
}
