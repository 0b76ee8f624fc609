/**
 * Lists and deletes flows of the kernel's connection tracking by netlink, as the program `conntrack` does. The numbers are from
 * linux/netlink.h and linux/netfilter/nfnetlink_conntrack.h.
 */
import { setImmediate as yieldToOthers } from 'node:timers/promises';
import { getSystemErrorName } from 'node:util';
import { AF_INET, openRawSocket } from './raw-socket.ts';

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
  /** one of `TCP_STATE`, or another state of a TCP flow */
  tcpState: number | undefined;
}

export const TCP_STATE = { synSent: 1, established: 3, finWait: 4, closeWait: 5 };

const [AF_NETLINK, NETLINK_NETFILTER, ENOENT, IPS_SEEN_REPLY] = [16, 12, 2, 2];
const TYPE = { error: 2, done: 3, get: 0x101, delete: 0x102 };
const FLAG = { request: 1, ack: 4, dump: 0x300 };
const CTA = {
  original: 1,
  reply: 2,
  status: 3,
  info: 4,
  mark: 8,
  id: 12,
  zone: 18,
  filter: 25,
  statusMask: 26,
};
const INFO = { tcp: 1, tcpState: 1 };
const TUPLE = { ip: 1, protocol: 2 };
const IP = { source: 1, destination: 2 };
const PROTOCOL = { number: 1, sourcePort: 2, destinationPort: 3 };
const FILTER = { originalFlags: 1, protocolNumber: 8 };
const NESTED = 0x8000;
/** sizes of struct nlmsghdr, struct nfgenmsg and struct nlattr */
const BYTES = { header: 16, family: 4, attribute: 4 };
/** The kernel sends at most this much of a dump at a time. */
const BATCH_BYTES = 32_768;

/** The IPv4 flows of a protocol. `isUnanswered`: the caller wants only those without a reply, so the kernel may leave the others out. */
export interface Kind {
  protocol: 'tcp' | 'udp';
  isUnanswered?: true;
}

const NUMBERS = { tcp: 6, udp: 17 };

/** Lists the flows that `isMeant` chooses, each with the key that names it. Rejects with one line. */
export async function listFlows(
  kind: Kind,
  isMeant: (flow: Flow) => boolean,
): Promise<(Flow & { key: Buffer })[]> {
  const found: (Flow & { key: Buffer })[] = [];
  await ask(TYPE.get, FLAG.dump, [filterOf(kind)], (attributes) => {
    const flow = flowOf(attributes, NUMBERS[kind.protocol]);
    if (flow && isMeant(flow)) found.push({ ...flow, key: keyOf(attributes) });
  });
  return found;
}

export async function deleteFlows(kind: Kind, isStale: (flow: Flow) => boolean): Promise<void> {
  const keys = (await listFlows(kind, isStale)).map(({ key }) => key);
  await ask(TYPE.delete, FLAG.ack, keys);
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

/** Kernels before 5.8 ignore the protocol in this filter, and those before 5.15 the status. */
function filterOf({ protocol, isUnanswered }: Kind): Buffer {
  const number = attribute(PROTOCOL.number, Uint8Array.of(NUMBERS[protocol]));
  const flags = attribute(FILTER.originalFlags, Uint8Array.of(FILTER.protocolNumber, 0, 0, 0));
  const status = [
    attribute(CTA.status, new Uint8Array(4)),
    attribute(CTA.statusMask, Uint8Array.of(0, 0, 0, IPS_SEEN_REPLY)),
  ];
  return Buffer.concat([
    attribute(NESTED | CTA.original, attribute(NESTED | TUPLE.protocol, number)),
    attribute(NESTED | CTA.filter, flags),
    ...(isUnanswered ? status : []),
  ]);
}

function tupleOf(bytes: Buffer | undefined, number: number): Tuple | undefined {
  const parts = attributesIn(bytes);
  const [ip, protocol] = [attributesIn(parts.get(TUPLE.ip)), attributesIn(parts.get(TUPLE.protocol))];
  if (protocol.get(PROTOCOL.number)?.[0] !== number) return undefined;
  return {
    source: ip.get(IP.source)?.join('.') ?? '',
    sourcePort: protocol.get(PROTOCOL.sourcePort)?.readUInt16BE() ?? 0,
    destination: ip.get(IP.destination)?.join('.') ?? '',
    destinationPort: protocol.get(PROTOCOL.destinationPort)?.readUInt16BE() ?? 0,
  };
}

function flowOf(attributes: Attributes, protocol: number): Flow | undefined {
  const original = tupleOf(attributes.get(CTA.original), protocol);
  const reply = original && tupleOf(attributes.get(CTA.reply), protocol);
  const tcpState = attributesIn(attributesIn(attributes.get(CTA.info)).get(INFO.tcp)).get(INFO.tcpState)?.[0];
  return reply && { original, reply, tcpState, mark: attributes.get(CTA.mark)?.readUInt32BE() ?? 0 };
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

/** Sends one request for each of the bodies, and reads its answer. */
async function ask(type: number, flags: number, bodies: readonly Buffer[], take?: Take): Promise<void> {
  const socket = await openRawSocket('netlink', AF_NETLINK, NETLINK_NETFILTER);
  const batch = Buffer.alloc(BATCH_BYTES);
  try {
    for (const body of bodies) {
      socket.send(request(type, flags, body));
      // The kernel has the next batch ready when a call returns, so no call has to wait.
      do await yieldToOthers();
      while (!readBatch(socket.receive(batch), take));
    }
  } finally {
    socket.close();
  }
}
