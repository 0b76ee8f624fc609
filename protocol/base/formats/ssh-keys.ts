/** Reads public ssh keys, as `ssh-keygen` and `authorized_keys` have them. */
import { tryOr } from '../failures/try-or.ts';

export const MAX_SSH_KEYS = 10;
/** A key as it is stored. sshd would take anything before or after it for an option or a further key. */
export const SSH_KEY_PATTERN = /^[a-z][\w@.-]{1,60} [A-Za-z0-9+/]{16,3000}={0,2}$/;

const MIN_RSA_BITS = 2_048;
/** The number of fields in a key of each type. The first one repeats the type. */
const FIELDS = new Map([
  ['ssh-ed25519', 2],
  ['ssh-rsa', 3],
  ...[256, 384, 521].map((bits) => [`ecdsa-sha2-nistp${bits}`, 3] as const),
  ['sk-ssh-ed25519@openssh.com', 3],
  ['sk-ecdsa-sha2-nistp256@openssh.com', 4],
]);
const MAKE = 'make one with `ssh-keygen -t ed25519`';

/**
 * Splits a key into its fields, each of which follows its length. Returns none if the lengths do not add up.
 */
function fieldsOf(bytes: Uint8Array): Uint8Array[] {
  const fields: Uint8Array[] = [];
  let at = 0;
  while (at + 4 <= bytes.length) {
    const length = bytes.subarray(at, at + 4).reduce((sum, byte) => sum * 256 + byte, 0);
    fields.push(bytes.subarray(at + 4, at + 4 + length));
    at += 4 + length;
  }
  return at === bytes.length ? fields : [];
}

function bitsOf(number: Uint8Array): number {
  const first = number.findIndex((byte) => byte !== 0);
  return first < 0 ? 0 : (number.length - first) * 8 - Math.clz32(number[first]!) + 24;
}

/** Builds the key again from its bytes, without options and comment. */
function readKey(line: string): string | { why: string } {
  const words = line.replace(/"(?:\\.|[^"\\])*"/g, '""').split(/\s+/);
  const at = words.findIndex((word) => /^(?:ssh|ecdsa|sk)-[\w@.-]{1,50}$/.test(word));
  const [type, written = ''] = at < 0 ? [] : words.slice(at);
  if (type === undefined) return { why: 'expected a public key, such as ssh-ed25519 AAAA...' };
  if (!FIELDS.has(type)) return { why: `keys of the type ${type} are not accepted: ${MAKE}` };
  const bytes = tryOr(undefined, () => Uint8Array.fromBase64(written));
  const fields = bytes && SSH_KEY_PATTERN.test(`${type} ${written}`) ? fieldsOf(bytes) : [];
  if (!bytes || fields.length !== FIELDS.get(type) || String.fromCharCode(...fields[0]!) !== type)
    return { why: 'the key is damaged or cut off: copy it again, as one line' };
  if (type === 'ssh-rsa' && bitsOf(fields[2]!) < MIN_RSA_BITS)
    return {
      why: `an RSA key needs ${MIN_RSA_BITS} bits, and this one has ${bitsOf(fields[2]!)}: ${MAKE}`,
    };
  return `${type} ${bytes.toBase64()}`;
}

/** Returns the keys of a file, or what is wrong with it. The reason repeats no part of a key. */
export function readSshKeys(text: string): string[] | { why: string } {
  if (/PRIVATE KEY|^PuTTY-User-Key-File/m.test(text))
    return { why: 'this is a private key: keep it secret, and use the file that ends with .pub' };
  if (/^-+ ?BEGIN /m.test(text))
    return { why: 'the key is not in OpenSSH format: convert it with `ssh-keygen -i -f FILE`' };
  const keys = new Set<string>();
  for (const [at, line] of text.split('\n').entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const key = readKey(line.trim());
    if (typeof key !== 'string') return { why: `line ${at + 1}: ${key.why}` };
    if (keys.add(key).size > MAX_SSH_KEYS)
      return { why: `a user can have at most ${MAX_SSH_KEYS} keys: add more users` };
  }
  return keys.size > 0 ? [...keys] : { why: `there is no key: ${MAKE}` };
}
