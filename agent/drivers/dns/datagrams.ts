/**
 * Memory for datagrams in the layout that Linux' recvmmsg and sendmmsg need: each with its length and its
 * sender or receiver.
 */
import type { DnsAddress } from './messages.ts';

/**
 * Positions in bytes on every 64-bit architecture, in struct mmsghdr, struct iovec and struct sockaddr_in.
 */
export const MMSGHDR = { bytes: 64, name: 0, nameBytes: 8, vector: 16, vectors: 24, length: 56 } as const;
const VECTOR = { bytes: 16, data: 0, length: 8 } as const;
const NAME = { bytes: 16, port: 2, address: 4 } as const;
const WORD = 4;

export const IPV4_FAMILY = 2;

/** Most addresses whose text is cached, since most clients ask again. */
const MAX_TEXTS = 4_096;

/** Makes the sockaddr_in for bind, connect and similar calls. */
export function toSockaddr({ address, port }: DnsAddress): Buffer {
  const name = Buffer.alloc(NAME.bytes);
  name.writeUInt16LE(IPV4_FAMILY);
  name.writeUInt16BE(port, NAME.port);
  name.set(address.split('.').map(Number), NAME.address);
  return name;
}

export class DatagramBuffers {
  /** address of the first header in memory */
  readonly at: number;
  readonly #bytes: Buffer;
  readonly #words: Uint32Array;
  readonly #longest: number;
  readonly #vectorsAt: number;
  readonly #namesAt: number;
  readonly #dataAt: number;
  readonly #texts = new Map<number, string>();

  /** `addressOf` returns where a buffer lies in memory. The buffer never moves. */
  constructor(count: number, longest: number, addressOf: (memory: ArrayBuffer) => number) {
    this.#longest = longest;
    this.#vectorsAt = count * MMSGHDR.bytes;
    this.#namesAt = this.#vectorsAt + count * VECTOR.bytes;
    this.#dataAt = this.#namesAt + count * NAME.bytes;
    const memory = new ArrayBuffer(this.#dataAt + count * longest);
    this.at = addressOf(memory);
    this.#bytes = Buffer.from(memory);
    this.#words = new Uint32Array(memory, 0, this.#dataAt / WORD);
    for (let i = 0; i < count; i++) this.#layOut(i);
  }

  #layOut(index: number): void {
    const header = index * MMSGHDR.bytes;
    const vector = this.#vectorsAt + index * VECTOR.bytes;
    const name = this.#namesAt + index * NAME.bytes;
    const point = (from: number, to: number) => this.#bytes.writeBigUInt64LE(BigInt(this.at + to), from);
    point(header + MMSGHDR.name, name);
    point(header + MMSGHDR.vector, vector);
    point(vector + VECTOR.data, this.#dataAt + index * this.#longest);
    this.#words[(header + MMSGHDR.nameBytes) / WORD] = NAME.bytes;
    this.#words[(header + MMSGHDR.vectors) / WORD] = 1;
    this.#words[(vector + VECTOR.length) / WORD] = this.#longest;
  }

  /** Returns a received datagram. The buffer is valid until the next batch is received. */
  data(index: number): Buffer {
    const at = this.#dataAt + index * this.#longest;
    return this.#bytes.subarray(at, at + this.#words[(index * MMSGHDR.bytes + MMSGHDR.length) / WORD]!);
  }

  /** Returns the sender of a received datagram. */
  from(index: number): DnsAddress {
    const name = this.#namesAt + index * NAME.bytes;
    const port = (this.#bytes[name + NAME.port]! << 8) | this.#bytes[name + NAME.port + 1]!;
    return { address: this.#textAt(name + NAME.address), port };
  }

  #textAt(at: number): string {
    const word = this.#words[at / WORD]!;
    const known = this.#texts.get(word);
    if (known !== undefined) return known;
    const text = this.#bytes.subarray(at, at + 4).join('.');
    if (this.#texts.size >= MAX_TEXTS) this.#texts.clear();
    this.#texts.set(word, text);
    return text;
  }

  /** Adds a reply, addressed to the sender of the received datagram number `of`. */
  put(index: number, data: Uint8Array, received: DatagramBuffers, of: number): void {
    this.#bytes.set(data, this.#dataAt + index * this.#longest);
    this.#words[(this.#vectorsAt + index * VECTOR.bytes + VECTOR.length) / WORD] = data.length;
    const to = (this.#namesAt + index * NAME.bytes) / WORD;
    const from = (received.#namesAt + of * NAME.bytes) / WORD;
    // Copy the family and port, then the address.
    this.#words[to] = received.#words[from]!;
    this.#words[to + 1] = received.#words[from + 1]!;
  }
}
