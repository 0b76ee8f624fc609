/** Signs DNS messages with a shared key, and checks the answers (RFC 8945). */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { answer, name as nameCodec, question } from 'dns-packet';

const [TSIG, ANY, FUDGE_SECONDS, HEADER_BYTES, COUNT_AT] = [250, 255, 300, 12, 10];
const ERRORS: Record<number, string> = {
  16: 'the secret of the key is wrong (BADSIG)',
  17: 'it has no key with this name and algorithm (BADKEY)',
  18: "its clock differs from this host's by more than five minutes (BADTIME)",
};

const shorts = (...values: number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value >> 8, value & 255]));
const sized = (bytes: Buffer): Buffer => Buffer.concat([shorts(bytes.length), bytes]);

function withCount(message: Buffer, change: number): Buffer {
  const copy = Buffer.from(message);
  copy.writeUInt16BE(copy.readUInt16BE(COUNT_AT) + change, COUNT_AT);
  return copy;
}

/**
 * Splits an answer into what is signed and the fields of its last record. Null: that record is no signature.
 */
function signatureOf(message: Buffer): { signed: Buffer; time: Buffer; mac: Buffer; rest: Buffer } | null {
  let [at, last] = [HEADER_BYTES, 0];
  for (let left = message.readUInt16BE(4); left > 0; left--, at += question.decode.bytes)
    question.decode(message, at);
  let record: { type: string; data: unknown } | undefined;
  const records = [6, 8, COUNT_AT].reduce((sum, place) => sum + message.readUInt16BE(place), 0);
  for (let left = records; left > 0; left--, last = at, at += answer.decode.bytes)
    record = answer.decode(message, at);
  if (record?.type !== 'TSIG' || !Buffer.isBuffer(record.data)) return null;
  const fields = record.data.subarray(record.data.indexOf(0) + 1);
  const end = 10 + fields.readUInt16BE(8);
  const signed = withCount(message.subarray(0, last), -1);
  return {
    signed,
    time: fields.subarray(0, 8),
    mac: fields.subarray(10, end),
    rest: fields.subarray(end + 2),
  };
}

/**
 * `key`: `ALGORITHM:NAME:SECRET`. `whyWrong` returns null for an answer that the holder of the key has
 * signed.
 */
export function signTsig(
  key: string,
  message: Buffer,
): { signed: Buffer; whyWrong(reply: Buffer): string | null } {
  const [algorithm = '', keyName = '', secret = ''] = key.split(':');
  const [owner, algorithmName] = [nameCodec.encode(keyName), nameCodec.encode(algorithm)];
  const macOf = (parts: Buffer[], time: Buffer, rest: Buffer): Buffer =>
    createHmac(algorithm.replace('hmac-', ''), Buffer.from(secret, 'base64'))
      .update(Buffer.concat([...parts, owner, shorts(ANY, 0, 0), algorithmName, time, rest]))
      .digest();
  const time = shorts(0, 0, 0, FUDGE_SECONDS);
  time.writeUIntBE(Math.floor(Date.now() / 1000), 0, 6);
  const mac = macOf([message], time, shorts(0, 0));
  const data = Buffer.concat([algorithmName, time, sized(mac), message.subarray(0, 2), shorts(0, 0)]);
  return {
    signed: Buffer.concat([withCount(message, 1), owner, shorts(TSIG, ANY, 0, 0), sized(data)]),
    whyWrong(reply) {
      const found = signatureOf(reply);
      if (!found) return 'its answer has no signature';
      const code = found.rest.readUInt16BE(0);
      if (code !== 0) return ERRORS[code] ?? `TSIG error ${code}`;
      const wanted = macOf([sized(mac), found.signed], found.time, found.rest);
      return wanted.length === found.mac.length && timingSafeEqual(wanted, found.mac)
        ? null
        : 'its answer has an invalid signature';
    },
  };
}
