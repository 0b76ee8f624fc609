/** Keeps the identity of this host on disk, in one file that only root can read. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { HostId, MeshId } from '../../../protocol/base/identity.ts';
import { sameBytes } from '../../../protocol/base/wire/same.ts';
import { decodeChain, encodeChain, type MeshCertificate } from '../../../protocol/rows/trust/certificate.ts';
import { keyId } from '../../../protocol/rows/trust/crypto.ts';
import { writeStateFile } from '../state-file.ts';
import { errorText } from '../system/error-text.ts';
import { publicKeyOf, type RawKeyPair, sha256 } from './node-crypto.ts';

export interface Identity {
  mesh: MeshId;
  host: HostId;
  /** Ed25519: signs this host's rows; the host's id is derived from it */
  signing: RawKeyPair;
  /** X25519: secrets for this host are sealed to it */
  sealing: RawKeyPair;
  /** own certificate first */
  chain: MeshCertificate[];
}

const FILE = 'identity.json';

export const identityPath = (dataDir: string): string => join(dataDir, FILE);
export const hasIdentity = (dataDir: string): boolean => existsSync(identityPath(dataDir));

/** Reads the identity. Throws one line that names the file and what to do. */
export function loadIdentity(dataDir: string): Identity {
  const path = identityPath(dataDir);
  if (!existsSync(path)) {
    throw new Error(`this host does not belong to a mesh (no ${path}): run shoal init or shoal join INVITE`);
  }
  try {
    return readIdentity(readFileSync(path, 'utf8'));
  } catch (error) {
    throw new Error(
      `cannot use ${path}: ${errorText(error)}; restore it from a backup, or delete it and join again`,
    );
  }
}

export function saveIdentity(dataDir: string, identity: Identity): void {
  const text = JSON.stringify(
    {
      version: 1,
      mesh: identity.mesh,
      signing: toText(identity.signing.seed),
      sealing: toText(identity.sealing.seed),
      chain: toText(encodeChain(identity.chain)),
    },
    undefined,
    2,
  );
  writePrivateFile(identityPath(dataDir), `${text}\n`);
}

/** Texts of the identity file, and of the root key's file if a version before 0.3 has left one beside it. */
export interface IdentityFiles {
  identity: string;
  root: string | null;
}

export function readIdentityFiles(dataDir: string, mesh: MeshId): IdentityFiles {
  const root = join(dataDir, `root-${mesh}.key`);
  return {
    identity: readFileSync(identityPath(dataDir), 'utf8'),
    root: existsSync(root) ? readFileSync(root, 'utf8') : null,
  };
}

/** Writes a file of mode 0600 atomically, even across a power cut. */
export function writePrivateFile(path: string, text: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeStateFile(path, text, { mode: 0o600, sync: true });
  } catch (error) {
    throw new Error(`cannot write ${path}: ${errorText(error)}; run as root or choose another --data-dir`);
  }
}

function readIdentity(text: string): Identity {
  const stored: unknown = JSON.parse(text);
  if (typeof stored !== 'object' || stored === null) throw new Error('it contains no identity');
  const fields = new Map<string, unknown>(Object.entries(stored));
  if (fields.get('version') !== 1) throw new Error(`its version is ${String(fields.get('version'))}, not 1`);
  const mesh = fields.get('mesh');
  if (typeof mesh !== 'string') throw new Error('mesh is missing');
  const signing = keyPair('ed25519', fromText(fields, 'signing'));
  const sealing = keyPair('x25519', fromText(fields, 'sealing'));
  const chain = decodeChain(fromText(fields, 'chain'));
  if (!chain[0] || !sameBytes(chain[0].subject, signing.publicKey))
    throw new Error('its certificate belongs to another key');
  return { mesh, host: keyId(signing.publicKey, sha256), signing, sealing, chain };
}

function keyPair(kind: 'ed25519' | 'x25519', seed: Uint8Array): RawKeyPair {
  if (seed.length !== 32) throw new Error(`its ${kind} key is damaged`);
  return { seed, publicKey: publicKeyOf(kind, seed) };
}

const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');

function fromText(fields: Map<string, unknown>, name: string): Uint8Array {
  const text = fields.get(name);
  if (typeof text !== 'string') throw new Error(`${name} is missing`);
  return new Uint8Array(Buffer.from(text, 'base64url'));
}
