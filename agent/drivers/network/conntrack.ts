/**
 * Deletes UDP flows from the kernel's connection tracking by netlink, as the program `conntrack` does. Node has no such sockets, so
 * this needs koffi's binary to call the C library. The numbers are from linux/netlink.h and linux/netfilter/nfnetlink_conntrack.h.
 */
import { setImmediate as yieldToOthers } from 'node:timers/promises';
import { getSystemErrorName } from 'node:util';

/** One direction of a flow. */
export interface Tuple {
  source: string;
  sourcePort: number;
  destination: string;
  destinationPort: number;
}

export interface Flow {
  original: Tuple;
  reply: Tuple;
  mark: number;
}

const [AF_INET, AF_NETLINK, NETLINK_NETFILTER, UDP] = [2, 16, 12, 17];
const [SOCK_RAW, SOCK_CLOEXEC, MSG_DONTWAIT, ENOENT] = [3, 0x80000, 0x40, 2];
const TYPE = { error: 2, done: 3, get: 0x101, delete: 0x102 };
const FLAG = { request: 1, ack: 4, dump: 0x300 };
const CTA = { original: 1, reply: 2, mark: 8, id: 12, zone: 18, filter: 25 };
const TUPLE = { ip: 1, protocol: 2 };
const IP = { source: 1, destination: 2 };
const PROTOCOL = { number: 1, sourcePort: 2, destinationPort: 3 };
const FILTER = { originalFlags: 1, protocolNumber: 8 };
const NESTED = 0x8000;
/** sizes of struct nlmsghdr, struct nfgenmsg and struct nlattr */
const BYTES = { header: 16, family: 4, attribute: 4 };
/** The kernel sends at most this much of a dump at a time. */
const BATCH_BYTES = 32_768;

/** Deletes the IPv4 UDP flows that `isStale` chooses. Rejects with one line. */
export async function deleteUdpFlows(isStale: (flow: Flow) => boolean): Promise<void> {
  const socket = await openSocket();
  try {
    const stale: Buffer[] = [];
    await socket.ask(TYPE.get, FLAG.dump, ONLY_UDP, (attributes) => {
      const flow = udpFlowOf(attributes);
      if (flow && isStale(flow)) stale.push(keyOf(attributes));
    });
    for (const key of stale) await socket.ask(TYPE.delete, FLAG.ack, key);
  } finally {
    socket.close();
  }
}

type Attributes = Map<number, Buffer>;

const aligned = (bytes: number): number => (bytes + 3) & ~3;

function attribute(type: number, value: Uint8Array): Buffer {
  const whole = Buffer.alloc(aligned(BYTES.attribute + value.length));
  whole.writeUInt16LE(BYTES.attribute + value.length);
  whole.writeUInt16LE(type, 2);
  whole.set(value, BYTES.attribute);
  return whole;
}

function attributesIn(bytes: Buffer = Buffer.alloc(0)): Attributes {
  const found: Attributes = new Map();
  for (let at = 0; at + BYTES.attribute <= bytes.length; ) {
    const length = Math.max(bytes.readUInt16LE(at), BYTES.attribute);
    found.set(bytes.readUInt16LE(at + 2) & ~NESTED, bytes.subarray(at + BYTES.attribute, at + length));
    at += aligned(length);
  }
  return found;
}

/** Kernels before 5.8 ignore this filter, and list all protocols. */
const ONLY_UDP = Buffer.concat([
  attribute(
    NESTED | CTA.original,
    attribute(NESTED | TUPLE.protocol, attribute(PROTOCOL.number, Uint8Array.of(UDP))),
  ),
  attribute(
    NESTED | CTA.filter,
    attribute(FILTER.originalFlags, Uint8Array.of(FILTER.protocolNumber, 0, 0, 0)),
  ),
]);

function udpTupleOf(bytes: Buffer | undefined): Tuple | undefined {
  const parts = attributesIn(bytes);
  const [ip, protocol] = [attributesIn(parts.get(TUPLE.ip)), attributesIn(parts.get(TUPLE.protocol))];
  if (protocol.get(PROTOCOL.number)?.[0] !== UDP) return undefined;
  return {
    source: ip.get(IP.source)?.join('.') ?? '',
    sourcePort: protocol.get(PROTOCOL.sourcePort)?.readUInt16BE() ?? 0,
    destination: ip.get(IP.destination)?.join('.') ?? '',
    destinationPort: protocol.get(PROTOCOL.destinationPort)?.readUInt16BE() ?? 0,
  };
}

function udpFlowOf(attributes: Attributes): Flow | undefined {
  const original = udpTupleOf(attributes.get(CTA.original));
  const reply = original && udpTupleOf(attributes.get(CTA.reply));
  return reply && { original, reply, mark: attributes.get(CTA.mark)?.readUInt32BE() ?? 0 };
}

/** Copies the attributes that name one flow. The original tuple must be among them: a deletion without one flushes the whole table. */
const keyOf = (attributes: Attributes): Buffer =>
  Buffer.concat(
    [NESTED | CTA.original, CTA.zone, CTA.id].flatMap((type) => {
      const value = attributes.get(type & ~NESTED);
      return value ? [attribute(type, value)] : [];
    }),
  );

function request(type: number, flags: number, attributes: Buffer): Buffer {
  const message = Buffer.concat([Buffer.alloc(BYTES.header), Uint8Array.of(AF_INET, 0, 0, 0), attributes]);
  message.writeUInt32LE(message.length);
  message.writeUInt16LE(type, 4);
  message.writeUInt16LE(FLAG.request | flags, 6);
  return message;
}

type Take = (attributes: Attributes) => void;

/** Hands the flows of one batch to `take`. Returns true at the end of the answer. */
function readBatch(batch: Buffer, take?: Take): boolean {
  for (let at = 0; at < batch.length; at += aligned(batch.readUInt32LE(at))) {
    const type = batch.readUInt16LE(at + 4);
    const body = batch.subarray(at + BYTES.header, at + batch.readUInt32LE(at));
    if (type === TYPE.done || type === TYPE.error) {
      const code = body.readInt32LE();
      // A flow may have expired since the dump.
      if (code < 0 && code !== -ENOENT) throw new Error(`netlink: ${getSystemErrorName(code)}`);
      return true;
    }
    take?.(attributesIn(body.subarray(BYTES.family)));
  }
  return false;
}

interface Socket {
  ask(type: number, flags: number, attributes: Buffer, take?: Take): Promise<void>;
  close(): void;
}

async function openSocket(): Promise<Socket> {
  const { default: koffi } = await import('koffi').catch(() => {
    throw new Error('the optional package koffi is missing');
  });
  const libc = koffi.load(null);
  const checked = (result: number): number => {
    if (result < 0) throw new Error(`netlink: ${getSystemErrorName(-koffi.errno())}`);
    return result;
  };
  const send = libc.func('long send(int, uint8_t *, size_t, int)');
  const receive = libc.func('long recv(int, uint8_t *, size_t, int)');
  const open = libc.func('int socket(int, int, int)');
  const descriptor = checked(open(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  const batch = Buffer.alloc(BATCH_BYTES);
  // The kernel has the next batch ready when a call returns, so no call has to wait.
  const next = (): Buffer =>
    batch.subarray(0, checked(receive(descriptor, batch, batch.length, MSG_DONTWAIT)));
  return {
    ask: async (type, flags, attributes, take) => {
      const message = request(type, flags, attributes);
      checked(send(descriptor, message, message.length, 0));
      do await yieldToOthers();
      while (!readBatch(next(), take));
    },
    close: () => void libc.func('int close(int)')(descriptor),
  };
}
