/** Asks the kernel by netlink, which starts no process. The numbers are from linux/netlink.h. */
import { setImmediate as yieldToOthers } from 'node:timers/promises';
import { getSystemErrorName } from 'node:util';
import { openRawSocket } from './raw-socket.ts';

const [AF_NETLINK, SOL_NETLINK, NETLINK_GET_STRICT_CHK, ENOENT] = [16, 270, 12, 2];
const TYPE = { error: 2, done: 3 };
export const NETLINK_FLAG = { request: 1, ack: 4, dump: 0x300 };
export const NLA_F_NESTED = 0x8000;
/** sizes of struct nlmsghdr and struct nlattr */
const BYTES = { header: 16, attribute: 4 };
/** The kernel sends at most this much of a dump at a time. */
const BATCH_BYTES = 32_768;

export interface NetlinkRequest {
  protocol: number;
  type: number;
  flags: number;
  /** the struct before the attributes; each answer begins with one of the same kind */
  head: Uint8Array;
  /** without this, the kernel ignores the attributes of some dumps */
  isStrict?: true;
}

export type NetlinkAttributes = Map<number, Buffer>;

const aligned = (bytes: number): number => (bytes + 3) & ~3;

export function encodeAttribute(type: number, value: Uint8Array): Buffer {
  const whole = Buffer.alloc(aligned(BYTES.attribute + value.length));
  whole.writeUInt16LE(BYTES.attribute + value.length);
  whole.writeUInt16LE(type, 2);
  whole.set(value, BYTES.attribute);
  return whole;
}

export function parseAttributes(bytes: Buffer = Buffer.alloc(0)): NetlinkAttributes {
  const found: NetlinkAttributes = new Map();
  for (let at = 0; at + BYTES.attribute <= bytes.length;) {
    const length = Math.max(bytes.readUInt16LE(at), BYTES.attribute);
    found.set(bytes.readUInt16LE(at + 2) & ~NLA_F_NESTED, bytes.subarray(at + BYTES.attribute, at + length));
    at += aligned(length);
  }
  return found;
}

function request({ type, flags, head }: NetlinkRequest, attributes: Buffer): Buffer {
  const message = Buffer.concat([Buffer.alloc(BYTES.header), head, attributes]);
  message.writeUInt32LE(message.length);
  message.writeUInt16LE(type, 4);
  message.writeUInt16LE(NETLINK_FLAG.request | flags, 6);
  return message;
}

export type OnNetlinkReply = (attributes: NetlinkAttributes, head: Buffer) => void;

/** Hands the answers of one batch to `take`. Returns true at the end of the answer. */
function readBatch(batch: Buffer, headBytes: number, take?: OnNetlinkReply): boolean {
  for (let at = 0; at < batch.length; at += aligned(batch.readUInt32LE(at))) {
    const type = batch.readUInt16LE(at + 4);
    const body = batch.subarray(at + BYTES.header, at + batch.readUInt32LE(at));
    if (type === TYPE.done || type === TYPE.error) {
      const code = body.readInt32LE();
      // A flow may have expired since the dump.
      if (code < 0 && code !== -ENOENT) throw new Error(`netlink: ${getSystemErrorName(code)}`);
      return true;
    }
    take?.(parseAttributes(body.subarray(headBytes)), body.subarray(0, headBytes));
  }
  return false;
}

/** Sends one request for each of the bodies, and reads its answer. */
export async function queryNetlink(
  question: NetlinkRequest,
  bodies: readonly Buffer[],
  take?: OnNetlinkReply,
): Promise<void> {
  const socket = await openRawSocket('netlink', AF_NETLINK, question.protocol);
  const batch = Buffer.alloc(BATCH_BYTES);
  try {
    if (question.isStrict) socket.enable(SOL_NETLINK, NETLINK_GET_STRICT_CHK);
    for (const body of bodies) {
      socket.send(request(question, body));
      // The kernel has the next batch ready when a call returns, so no call has to wait.
      do await yieldToOthers();
      while (!readBatch(socket.receive(batch), question.head.length, take));
    }
  } finally {
    socket.close();
  }
}
