/** Creates a mesh, makes a joining host's identity from an invite (offline), and creates invites. */
import { randomBytes } from 'node:crypto';
import type { HostId, MeshId } from '../../../protocol/base/identity.ts';
import {
  type HostRole,
  MAX_CHAIN_LENGTH,
  type MeshCertificate,
  signCertificate,
  verifyChain,
} from '../../../protocol/rows/trust/certificate.ts';
import { type Crypto, keyId } from '../../../protocol/rows/trust/crypto.ts';
import { decodeAndVerifyInvite, formatInvite } from '../../../protocol/rows/trust/invite.ts';
import { inviteSerial } from '../../../protocol/views/swarm/rotation.ts';
import { hasIdentity, type Identity, loadIdentity, saveIdentity } from './keys.ts';
import {
  createVerifier,
  generateKeys,
  publicKeyOf,
  type RawKeyPair,
  sha256,
  signerOf,
} from './node-crypto.ts';

const DAY_MS = 86_400_000;
/**
 * Certificates last 20 years, and a membership ends by revocation. With a shorter lifetime, all hosts of a
 * mesh could expire in one night.
 */
const HOST_LIFETIME_MS = 20 * 365 * DAY_MS;

/**
 * Makes the keys and the operator certificate of a mesh's first host. The root key signs only that, and is
 * never stored (rule T11).
 */
export function createFounderIdentity(wall: number): Identity {
  const root = generateKeys('ed25519');
  const mesh = keyId(root.publicKey, sha256);
  const keys = hostKeys();
  const certificate = hostCertificate({ mesh, keys, role: 'operator', issuer: root, notBefore: wall });
  return identityOf(mesh, keys, [certificate]);
}

/** Makes this host the first of a new mesh. Throws one line if it is already a member. */
export function initMesh(dataDir: string, wall: number): Identity {
  refuseMember(dataDir);
  const identity = createFounderIdentity(wall);
  saveIdentity(dataDir, identity);
  return identity;
}

/**
 * Makes this host's keys and signs its certificate with the invite's key (rule T5); no network is needed.
 * Nothing is written yet, so that a host that is never admitted does not consider itself a member.
 * `addresses` are HOST:PORT to dial.
 */
export function joinMesh(
  dataDir: string,
  inviteText: string,
  wall: number,
): { identity: Identity; addresses: string[] } {
  refuseMember(dataDir);
  const parsed = decodeAndVerifyInvite(inviteText, { verify: createVerifier(), hash: sha256 }, wall);
  if (!parsed.ok) throw new Error(parsed.why);
  const { invite, certificate } = parsed;
  const issuer = { seed: invite.seed, publicKey: publicKeyOf('ed25519', invite.seed) };
  const keys = hostKeys();
  // This clock may be slightly behind the inviter's, but the certificate must not begin before the invite.
  const notBefore = Math.max(wall, certificate.notBefore);
  const own = hostCertificate({ mesh: invite.mesh, keys, role: certificate.role, issuer, notBefore });
  const chain = [own, ...invite.chain];
  const verdict = verifyChain(chain, invite.mesh, { verify: createVerifier(), hash: sha256 }, notBefore);
  if (!verdict.ok) throw new Error(`this invite is not valid: ${verdict.why}`);
  return { identity: identityOf(invite.mesh, keys, chain), addresses: invite.addresses };
}

export interface InviteOptions {
  role: HostRole;
  lifetimeMs: number;
  /** how many hosts the invite may admit; absent: any number until it expires */
  uses?: number;
  /** stamp of the last rotation of this role's invites; absent: there was none */
  rotation?: number;
  /** HOST:PORT of members that a joiner dials first */
  addresses: string[];
  wall: number;
}

/** Makes an invite. Throws one line if this host may not make such an invite. */
export function makeInvite(
  identity: Pick<Identity, 'mesh' | 'chain'>,
  crypto: Pick<Crypto, 'publicKey' | 'sign' | 'hash'>,
  options: InviteOptions,
): { text: string; serial: string; certificate: MeshCertificate } {
  const own = identity.chain[0];
  if (own?.role !== 'operator')
    throw new Error('this host joined as a worker: make invites on an operator host');
  // The joiner's own certificate will be added to the chain.
  if (identity.chain.length + 2 > MAX_CHAIN_LENGTH) {
    throw new Error(
      'the chain of invites from the first host to this one is too long: make the invite on an older host',
    );
  }
  if (options.addresses.length === 0)
    throw new Error('an invite needs the address of a member to connect to');
  const keys = generateKeys('ed25519');
  const certificate = signCertificate(
    {
      version: 1,
      mesh: identity.mesh,
      kind: 'invite',
      subject: keys.publicKey,
      role: options.role,
      issuer: crypto.publicKey,
      serial: inviteSerial(options.rotation ?? 0, newSerial()),
      notBefore: options.wall,
      notAfter: options.wall + options.lifetimeMs,
      ...(options.uses !== undefined && { uses: options.uses }),
    },
    crypto.sign,
  );
  const chain = [certificate, ...identity.chain];
  const invite = { mesh: identity.mesh, chain, seed: keys.seed, addresses: options.addresses };
  return { text: formatInvite(invite, crypto.hash), serial: certificate.serial, certificate };
}

interface HostKeys {
  signing: RawKeyPair;
  sealing: RawKeyPair;
}

const hostKeys = (): HostKeys => ({ signing: generateKeys('ed25519'), sealing: generateKeys('x25519') });

const newSerial = (): string => randomBytes(12).toString('hex');

function hostCertificate(options: {
  mesh: MeshId;
  keys: HostKeys;
  role: HostRole;
  issuer: RawKeyPair;
  notBefore: number;
}): MeshCertificate {
  return signCertificate(
    {
      version: 1,
      mesh: options.mesh,
      kind: 'host',
      subject: options.keys.signing.publicKey,
      dh: options.keys.sealing.publicKey,
      role: options.role,
      issuer: options.issuer.publicKey,
      serial: newSerial(),
      notBefore: options.notBefore,
      notAfter: options.notBefore + HOST_LIFETIME_MS,
    },
    signerOf(options.issuer.seed),
  );
}

function identityOf(mesh: MeshId, keys: HostKeys, chain: MeshCertificate[]): Identity {
  const host: HostId = keyId(keys.signing.publicKey, sha256);
  return { mesh, host, ...keys, chain };
}

function refuseMember(dataDir: string): void {
  if (!hasIdentity(dataDir)) return;
  throw new Error(`this host already belongs to mesh ${loadIdentity(dataDir).mesh}: run shoal leave first`);
}
