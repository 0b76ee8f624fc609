/** DNS questions: ordinary ones, and broken ones. */
import { encode } from 'dns-packet';

export const query = (name: string, udpBytes = 0): Buffer =>
  encode({
    type: 'query',
    id: 7,
    flags: 0x0100,
    questions: [{ type: 'A', name }],
    ...(udpBytes > 0 && {
      additionals: [{ type: 'OPT', name: '.', udpPayloadSize: udpBytes, flags: 0, options: [] }],
    }),
  });

export function framed(packet: Uint8Array): Buffer {
  const out = Buffer.alloc(2 + packet.length);
  out.writeUInt16BE(packet.length);
  out.set(packet, 2);
  return out;
}

const HEADER = Buffer.from('000701000001000000000000', 'hex');
const IN_A = Buffer.from('00010001', 'hex');

/**
 * Names whose compression pointers lead nowhere, to themselves, to each other, forwards, or through the whole
 * packet.
 */
export const LOOPS: readonly Buffer[] = [
  Buffer.concat([HEADER, Buffer.from('c00c', 'hex'), IN_A]),
  Buffer.concat([HEADER, Buffer.from('c00ec00c', 'hex'), IN_A]),
  Buffer.concat([HEADER, Buffer.from('0161c00c', 'hex'), IN_A]),
  Buffer.concat([HEADER, Buffer.from('c0ff', 'hex'), IN_A]),
  Buffer.concat([HEADER, Buffer.from('ffff', 'hex'), IN_A]),
  // Each pointer leads to the one before it.
  Buffer.concat([
    HEADER,
    Buffer.from(
      Array.from({ length: 500 }, (_, i) => [0xc0 | ((12 + 2 * i - 2) >> 8), (12 + 2 * i - 2) & 0xff]).flat(),
    ),
    IN_A,
  ]),
  // A header that announces 65,535 records, of which none is there.
  Buffer.concat([Buffer.from('00070100ffffffffffffffff', 'hex'), Buffer.from('00', 'hex'), IN_A]),
];
