import { answerDnsQuery } from '../../protocol/network/dns/answer.ts';
import { encodeName } from '../../protocol/network/dns/name.ts';
import {
  CLASS_IN,
  DNS_FLAG,
  DNS_HEADER_BYTES,
  RCODE,
  readUint16,
  writeHeader,
  writeUint16,
} from '../../protocol/network/dns/wire.ts';
import type { MeshZone } from '../../protocol/network/dns/zone.ts';

const A = 1;
/** length of type and class */
const QUESTION_END_BYTES = 4;
/**
 * Length of an answer record, and where its address begins: after the name's pointer, type, class, TTL and
 * length.
 */
const RECORD = { bytes: 16, address: 12 };

const out = new Uint8Array(65_535);

/**
 * Asks a host's DNS for a name, in a packet as any client sends it. Returns the IPv4 addresses, or null for
 * an error.
 */
export function addressesOf(zone: MeshZone, name: string, client: string): string[] | null {
  const encoded = encodeName(name) ?? new Uint8Array(1);
  const packet = new Uint8Array(DNS_HEADER_BYTES + encoded.length + QUESTION_END_BYTES);
  writeHeader(packet, {
    id: 1,
    flags: DNS_FLAG.recursionDesired,
    rcode: RCODE.NOERROR,
    counts: [1, 0, 0, 0],
  });
  packet[2]! &= ~(DNS_FLAG.response >> 8);
  packet.set(encoded, DNS_HEADER_BYTES);
  writeUint16(packet, DNS_HEADER_BYTES + encoded.length, A);
  writeUint16(packet, DNS_HEADER_BYTES + encoded.length + 2, CLASS_IN);
  const { verdict } = answerDnsQuery(packet, 'tcp', client, zone, 0, out);
  if (verdict !== 'reply' || (out[3]! & 0x0f) !== RCODE.NOERROR) return null;
  return Array.from({ length: readUint16(out, 6) }, (_, i) => {
    const at = packet.length + i * RECORD.bytes + RECORD.address;
    return out.subarray(at, at + 4).join('.');
  });
}
