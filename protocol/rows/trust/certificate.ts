/**
 * Certificates, and the chains of them that prove membership without an online CA. A chain is [leaf, ..., one
 * signed by the root key], and the id of the mesh is the hash of that root key. A host's certificate carries
 * its signing key and its sealing key. An invite's certificate lets its holder admit hosts offline (rule T5):
 * the key in the invite signs the new host's certificate.
 */
import type { HostId, MeshId } from '../../base/identity.ts';
import type { Millis } from '../../base/time.ts';
import { decode, encode } from '../../base/wire/codec.ts';
import { sameBytes } from '../../base/wire/same.ts';
import {
  bytes,
  integer,
  list,
  oneOf,
  optional,
  plainObject,
  ShapeError,
  text,
  type Validator,
} from '../../base/wire/shape.ts';
import { type Crypto, keyId } from './crypto.ts';

export type HostRole = 'operator' | 'worker';

export interface MeshCertificate {
  version: 1;
  mesh: MeshId;
  kind: 'host' | 'invite';
  /** Ed25519 public key that this certificate is for, 32 bytes */
  subject: Uint8Array;
  /** X25519 public key for sealing secrets, 32 bytes; hosts only */
  dh?: Uint8Array;
  role: HostRole;
  /** Ed25519 public key of the signer, 32 bytes */
  issuer: Uint8Array;
  /** random; the serial of an invite also names the last rotation (`swarm/rotation.ts`) */
  serial: string;
  notBefore: Millis;
  notAfter: Millis;
  /** how many hosts an invite may admit; absent: any number */
  uses?: number;
  /** Ed25519 over `signedBytes` */
  signature: Uint8Array;
}

export type CertificateBody = Omit<MeshCertificate, 'signature'>;

type ChainVerdict =
  | {
      ok: true;
      host: HostId;
      role: HostRole;
      subject: Uint8Array;
      /** absent only in the chain of an invite */
      dh?: Uint8Array;
    }
  | { ok: false; why: string };

/**
 * Eight generations of invites. That is enough for any mesh, and limits how many signatures a non-member can
 * make a host verify.
 */
export const MAX_CHAIN_LENGTH = 16;
export const MAX_INVITE_USES = 1_000_000;
/** A new certificate is accepted if the clocks of the two hosts differ by up to this much. */
export const CERTIFICATE_SKEW_MS = 5 * 60_000;

const DOMAIN = 'shoal certificate 1\n';

/**
 * The bytes that an issuer signs: a fixed prefix, so that no other signed data can pass as a certificate, and
 * then the fields.
 */
function signedBytes(body: CertificateBody): Uint8Array {
  const { version, mesh, kind, subject, dh, role, issuer, serial, notBefore, notAfter, uses } = body;
  const fields = encode({
    version,
    mesh,
    kind,
    subject,
    dh,
    role,
    issuer,
    serial,
    notBefore,
    notAfter,
    uses,
  });
  const out = new Uint8Array(DOMAIN.length + fields.length);
  for (let i = 0; i < DOMAIN.length; i++) out[i] = DOMAIN.charCodeAt(i);
  out.set(fields, DOMAIN.length);
  return out;
}

/** `sign` must use the key of `body.issuer`. */
export const signCertificate = (
  body: CertificateBody,
  sign: (bytes: Uint8Array) => Uint8Array,
): MeshCertificate => ({ ...body, signature: sign(signedBytes(body)) });

export const encodeChain = (chain: MeshCertificate[]): Uint8Array => encode(chain);

/** Throws an Error for anything but a list of certificates. It checks no signatures: see `verifyChain`. */
export const decodeChain = (data: Uint8Array): MeshCertificate[] => chainShape(decode(data), 'chain');

/** Reads a chain inside another message. Throws a ShapeError. */
export const chainShape: Validator<MeshCertificate[]> = (value, path) =>
  list(readCertificate, MAX_CHAIN_LENGTH)(value, path);

const key = bytes(32, 32);
const instant = integer();
const READERS = {
  version: oneOf(1),
  mesh: text(64),
  kind: oneOf('host', 'invite'),
  subject: key,
  dh: optional(key),
  role: oneOf('operator', 'worker'),
  issuer: key,
  serial: text(64),
  notBefore: instant,
  notAfter: instant,
  uses: optional(integer(1, MAX_INVITE_USES)),
  signature: bytes(64, 64),
} as const;

/** Refuses unknown fields, since the signature would not cover them. */
const readCertificate: Validator<MeshCertificate> = (value, path) => {
  const source = plainObject(value, path);
  const extra = Object.keys(source).find((name) => !Object.hasOwn(READERS, name));
  if (extra !== undefined) throw new ShapeError(`${path}.${extra}: not a field of a version 1 certificate`);
  const field = <T>(name: keyof typeof READERS, check: Validator<T>): T =>
    check(source[name], `${path}.${name}`);
  const dh = field('dh', READERS.dh);
  const uses = field('uses', READERS.uses);
  return {
    version: field('version', READERS.version),
    mesh: field('mesh', READERS.mesh),
    kind: field('kind', READERS.kind),
    subject: field('subject', READERS.subject),
    ...(dh && { dh }),
    role: field('role', READERS.role),
    issuer: field('issuer', READERS.issuer),
    serial: field('serial', READERS.serial),
    notBefore: field('notBefore', READERS.notBefore),
    notAfter: field('notAfter', READERS.notAfter),
    ...(uses !== undefined && { uses }),
    signature: field('signature', READERS.signature),
  };
};

/**
 * Tells whether the chain proves that its leaf is a member of `mesh` at `wall` (Unix ms). Only the leaf must
 * be valid now. Each issuer must have been valid when it signed, so hosts stay members after their invite has
 * expired. `invites/judge.ts` decides whether an invite still admits a new host.
 */
export function verifyChain(
  chain: MeshCertificate[],
  mesh: MeshId,
  crypto: Pick<Crypto, 'verify' | 'hash'>,
  wall: Millis,
): ChainVerdict {
  const leaf = chain[0];
  if (!leaf) return refuse('no certificate');
  if (chain.length > MAX_CHAIN_LENGTH)
    return refuse(`chain of ${chain.length} certificates, at most ${MAX_CHAIN_LENGTH}`);
  let judgedAt = wall;
  for (const [i, certificate] of chain.entries()) {
    // A host that got its certificate by a clock that was ahead can invite others at once (rule R20).
    if (i > 0 && certificate.kind === 'host') judgedAt = Math.max(judgedAt, certificate.notBefore);
    const why = linkFault(certificate, chain[i + 1], mesh, crypto) ?? timeFault(certificate, judgedAt);
    if (why) return refuse(`${certificate.kind} certificate ${certificate.serial}: ${why}`);
    judgedAt = certificate.notBefore;
  }
  return {
    ok: true,
    host: keyId(leaf.subject, crypto.hash),
    role: leaf.role,
    subject: leaf.subject,
    ...(leaf.dh && { dh: leaf.dh }),
  };
}

const refuse = (why: string): ChainVerdict => ({ ok: false, why });

/** `parent` undefined: the certificate must be signed by the root key itself. */
function linkFault(
  certificate: MeshCertificate,
  parent: MeshCertificate | undefined,
  mesh: MeshId,
  crypto: Pick<Crypto, 'verify' | 'hash'>,
): string | undefined {
  if (certificate.mesh !== mesh) return `belongs to another mesh (${certificate.mesh})`;
  if ((certificate.kind === 'host') !== (certificate.dh !== undefined))
    return 'has the wrong keys for its kind';
  if (!parent && keyId(certificate.issuer, crypto.hash) !== mesh)
    return 'not derived from the root key of this mesh';
  if (parent && !sameBytes(parent.subject, certificate.issuer))
    return 'not signed by the next certificate of its chain';
  if (parent) {
    const why = delegationFault(certificate, parent);
    if (why) return why;
  }
  const valid = crypto.verify(certificate.issuer, signedBytes(certificate), certificate.signature);
  return valid ? undefined : 'signature is wrong';
}

/**
 * An invite may admit hosts, and an operator host may make invites. Nobody can grant a role that it does not
 * have.
 */
function delegationFault(certificate: MeshCertificate, parent: MeshCertificate): string | undefined {
  if (certificate.kind === parent.kind) return `a ${parent.kind} cannot certify another ${certificate.kind}`;
  if (parent.kind === 'host' && parent.role !== 'operator')
    return 'invited by a worker host, which may not invite';
  if (certificate.role === 'operator' && parent.role !== 'operator')
    return 'gives a role that its issuer does not have';
  return undefined;
}

function timeFault(certificate: MeshCertificate, at: Millis): string | undefined {
  const early = certificate.notBefore - CERTIFICATE_SKEW_MS - at;
  if (early > 0) return `not valid for another ${formatDuration(early)} (is a clock wrong?)`;
  const late = at - certificate.notAfter;
  return late > 0 ? `expired ${formatDuration(late)} ago` : undefined;
}

/** A duration for people, in the largest unit that fits. */
export function formatDuration(span: Millis): string {
  if (span < 59_500) return span < 1_500 ? '1 second' : `${Math.round(span / 1_000)} seconds`;
  const minutes = Math.round(span / 60_000);
  if (minutes < 120) return minutes === 1 ? '1 minute' : `${minutes} minutes`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${hours} hours` : `${Math.round(hours / 24)} days`;
}
