/** The part of dns-packet that zones use. */
declare module 'dns-packet' {
  export interface Decoded {
    rcode: string;
    flag_aa: boolean;
    answers: DecodedRecord[];
    authorities: DecodedRecord[];
  }
  export interface DecodedRecord {
    name: string;
    type: string;
    ttl: number;
    data: unknown;
  }
  type Decoder<T> = ((packet: Buffer, offset: number) => T) & { bytes: number };
  export const name: { encode(name: string): Buffer };
  export const question: { decode: Decoder<unknown> };
  export const answer: { encode(record: DecodedRecord): Buffer; decode: Decoder<DecodedRecord> };
  export function decode(packet: Uint8Array): Decoded;
  export function encode(packet: object): Buffer;
}
