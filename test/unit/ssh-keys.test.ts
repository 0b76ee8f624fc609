/** Public keys are read as people save them, and nothing but a key reaches `authorized_keys`. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { readSshKeys, SSH_KEY_PATTERN } from '../../protocol/base/formats/ssh-keys.ts';
import { keyOf, madeUpKey } from './made-up-key.ts';

const [ONE, TWO] = [madeUpKey(1), madeUpKey(2)];
const rsa = (first: number, bytes: number) =>
  keyOf('ssh-rsa', Buffer.of(1, 0, 1), Buffer.concat([Buffer.of(0, first), Buffer.alloc(bytes - 1)]));

it.each([
  `${ONE} a@laptop\r\n\r\n# ${madeUpKey(3)}\r\n\t${TWO}  \r\n${ONE}`,
  `from="10.0.0.1",command="echo \\" ${madeUpKey(3)} " ${ONE} it's "mine\nrestrict ${TWO} ssh-rsa AAAA`,
])('reads %j', (text) => expect(readSshKeys(text)).toEqual([ONE, TWO]));

it.each([
  ['-----BEGIN OPENSSH PRIVATE KEY-----\nb3Blbn', 'this is a private key'],
  ['PuTTY-User-Key-File-3: ssh-ed25519', 'this is a private key'],
  ['---- BEGIN SSH2 PUBLIC KEY ----', 'ssh-keygen -i'],
  ['', 'there is no key'],
  ['hello', 'line 1: expected a public key'],
  [`${ONE}\n${ONE.slice(0, 60)}\n${ONE.slice(60)}`, 'line 2: the key is damaged'],
  [ONE.replace('ssh-ed25519', 'sk-ssh-ed25519@openssh.com'), 'damaged'],
  [keyOf('ssh-dss', Buffer.alloc(20)), 'ssh-dss are not accepted'],
  [keyOf('ssh-ed25519-cert-v01@openssh.com', Buffer.alloc(20)), 'are not accepted'],
  [rsa(0x7f, 256), 'this one has 2047'],
  [Array.from({ length: 11 }, (_, at) => madeUpKey(at)).join('\n'), 'at most 10 keys'],
])('refuses %j', (text, why) => expect(readSshKeys(text)).toEqual({ why: expect.stringContaining(why) }));

it('takes RSA from 2048 bits on', () => expect(readSshKeys(rsa(0x80, 256))).toEqual([rsa(0x80, 256)]));

it('gives only plain keys that read the same again, whatever surrounds them', async () => {
  const piece = fc.oneof(
    fc.string({ unit: 'binary', maxLength: 5 }),
    fc.constantFrom(ONE, TWO, ONE.slice(0, 40), ' ', '\n', '\r', '"', '\\', '='),
  );
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 8 }), (pieces) => {
      const keys = readSshKeys(pieces.join(''));
      if ('why' in keys) return;
      for (const key of keys) expect(key).toMatch(SSH_KEY_PATTERN);
      expect(readSshKeys(keys.join('\n'))).toEqual(keys);
    }),
    { numRuns: 2_000 },
  );
});
