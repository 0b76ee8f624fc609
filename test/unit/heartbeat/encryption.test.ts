/** Heartbeats between sites are encrypted (rule X9). */
import { generateKeySync } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decryptHeartbeat, encryptHeartbeat } from '../../../agent/drivers/heartbeat/encryption.ts';
import { hostIdPrefix } from '../../../protocol/membership/heartbeat/packet.ts';
import { idOf } from './world.ts';

const KEY = generateKeySync('hmac', { length: 256 });
const OTHER = generateKeySync('hmac', { length: 256 });
const keysOf = (prefix: string) => (prefix === hostIdPrefix(idOf(1)) ? [OTHER, KEY] : []);

it('a datagram is unreadable on the line, and opens only whole and with its key', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 62, maxLength: 160 }), fc.nat(), (datagram, draw) => {
      const sent = encryptHeartbeat(datagram, idOf(1), KEY);
      const place = draw % sent.length;
      const damaged = sent.map((byte, at) => (at === place ? byte ^ 1 : byte));
      expect(Buffer.from(sent).includes(Buffer.from(datagram.subarray(30, 50)))).toBe(false);
      expect(decryptHeartbeat(sent, keysOf)).toEqual(Buffer.from(datagram));
      expect(decryptHeartbeat(sent, () => [OTHER])).toBeUndefined();
      expect(decryptHeartbeat(damaged, keysOf)).toBeUndefined();
      expect(decryptHeartbeat(sent.subarray(0, place), keysOf)).toBeUndefined();
    }),
  );
});
