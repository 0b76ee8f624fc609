/**
 * The heartbeat datagram, version 1 (final). All integers are big-endian; 62 bytes plus 10 per relayed load,
 * and one for each disk; never more than 160.
 *
 *   offset size
 *        0    1  version, 1
 *        1    1  type: 1 beat (periodic), 2 feeler (asks for an answer at once), 3 answer
 *        2 8 first 8 characters of the sender's id, one byte each. 41 bits only have to find the few members
 *                whose key is worth trying; the tag, made with the key of one certified pair, proves the
 *                whole id
 *       10    4  sender's epoch          \
 *       14    4  sender's agent starts    > must grow together, compared in this order: no replay
 *       18 4 counter of this start / (one counter for all receivers; 2^32 lasts 10 years at 13 a second)
 *       22    4  sender's incarnation
 *       26    8  digest of the sender's state
 *       34    2  age of the sender's main loop's last turn, 10 ms units, 65535 = that or more
 *       36    6  sender's wall clock, Unix ms
 *       42    4  echo: the last counter accepted from the receiver, 0 = none
 *       46 2 echo delay: time between accepting that one and sending this, 0.1 ms units, 65535 = too long to
 *       be of use
 *       48    5  sender's load: 10 bits CPU, 10 bits memory (thousandths), 20 bits containers
 *       53    1  n, number of relayed loads
 *       54 10*n each: 4 bytes hash32 of the host's id (two of one hash are both left out), 5 load, 1 age in
 *       250 ms
 *     54+10n 1+n disks, of the sender and of each relayed host; absent when none is known, as in the first
 *     versions:
 *                0 unknown, else per cent used + 1, and 128 when the host takes nothing new
 *     55+11n  x  reserved: authenticated, ignored by this version, 0 bytes sent
 *      end-8 8 tag: PairMac over everything before it followed by the receiver's id in full (not sent), so
 *      that a
 *                datagram for one host cannot be replayed to another nor reflected to its sender
 */
import type { HostId } from '../../base/identity.ts';
import type { HostLoad } from '../../base/load.ts';
import { hash32 } from '../../base/random.ts';
import type { Millis } from '../../base/time.ts';
import type { HeartbeatDigest, PairMac } from './types.ts';

export const MAX_HEARTBEAT_BYTES = 160;
export const HEARTBEAT_TAG_BYTES = 8;
const VERSION = 1;
const PREFIX_LENGTH = 8;
const RELAYS_OFFSET = 54;
const RELAY_BYTES = 10;
const MIN_PACKET_BYTES = RELAYS_OFFSET + HEARTBEAT_TAG_BYTES;
const RELAY_AGE_UNIT_MS = 250;
const MAX_U16 = 0xffff;
const MAX_U32 = 0xffffffff;

const TYPES = ['beat', 'feeler', 'answer'] as const;
export type HeartbeatPacketType = (typeof TYPES)[number];

export interface RelayedLoad {
  /** hash32 of the host's id */
  short: number;
  load: HostLoad;
  ageMs: Millis;
}

export interface HeartbeatPacket {
  type: HeartbeatPacketType;
  /** `hostIdPrefix` of the sender */
  sender: string;
  epoch: number;
  starts: number;
  counter: number;
  incarnation: number;
  digest: HeartbeatDigest;
  mainAgeMs: Millis;
  wall: Millis;
  echo: number;
  /** undefined: nothing to echo, or held too long to measure a round trip */
  echoDelayMs: Millis | undefined;
  load: HostLoad;
  relayed: RelayedLoad[];
}

export interface UnverifiedHeartbeat {
  packet: HeartbeatPacket;
  body: Uint8Array;
  tag: Uint8Array;
}

/** The part of an id that names the sender in a datagram. */
export const hostIdPrefix = (host: HostId): string =>
  host.slice(0, PREFIX_LENGTH).padEnd(PREFIX_LENGTH, '\0');
/** The part of an id that goes with a relayed load. */
export const hostIdHash = (host: HostId): number => hash32(host);

/**
 * Buffer for the bytes that a tag covers, used for one datagram after the other. A new array for each would
 * cost more than all the rest. An id has 25 characters.
 */
const signed = new Uint8Array(MAX_HEARTBEAT_BYTES + 64);
const signedView = new DataView(signed.buffer);

/** Makes the datagram for one receiver. Returns undefined if there is no key for it. */
export function encodeHeartbeat(
  packet: HeartbeatPacket,
  receiver: HostId,
  mac: PairMac,
): Uint8Array | undefined {
  const length = encodeBody(packet);
  const tag = mac(receiver, withReceiver(length, receiver));
  if (tag === undefined) return undefined;
  const bytes = signed.slice(0, length + HEARTBEAT_TAG_BYTES);
  for (let i = 0; i < HEARTBEAT_TAG_BYTES; i++) bytes[length + i] = tag[i] ?? 0;
  return bytes;
}

/** True if `sender` made the tag for `self`. Undefined if there is no key for that sender. */
export function isHeartbeatAuthentic(
  opened: UnverifiedHeartbeat,
  sender: HostId,
  self: HostId,
  mac: PairMac,
): boolean | undefined {
  signed.set(opened.body);
  const expected = mac(sender, withReceiver(opened.body.length, self));
  if (expected === undefined) return undefined;
  let difference = 0;
  for (let i = 0; i < HEARTBEAT_TAG_BYTES; i++) difference |= (expected[i] ?? 0) ^ (opened.tag[i] ?? 0);
  return difference === 0;
}

/**
 * Reads untrusted bytes as a packet that is not authenticated yet. Returns undefined if they are malformed or
 * of an unknown version or type.
 */
export function parseHeartbeat(bytes: Uint8Array): UnverifiedHeartbeat | undefined {
  if (bytes.length < MIN_PACKET_BYTES || bytes.length > MAX_HEARTBEAT_BYTES) return undefined;
  const body = bytes.subarray(0, bytes.length - HEARTBEAT_TAG_BYTES);
  const type = TYPES[body[1]! - 1];
  const relays = body[53]!;
  if (body[0] !== VERSION || type === undefined) return undefined;
  if (RELAYS_OFFSET + relays * RELAY_BYTES > body.length) return undefined;
  return { packet: decodeBody(body, type, relays), body, tag: bytes.subarray(body.length) };
}

/** Writes the packet into `signed` and returns its length. */
function encodeBody(packet: HeartbeatPacket): number {
  const bytes = signed;
  const view = signedView;
  const loads = [packet.load, ...packet.relayed.map(({ load }) => load)];
  const disks = loads.some(({ disk }) => disk) ? loads.map(diskByte) : [];
  const disksOffset = RELAYS_OFFSET + packet.relayed.length * RELAY_BYTES;
  bytes.set(disks, disksOffset);
  bytes[0] = VERSION;
  bytes[1] = TYPES.indexOf(packet.type) + 1;
  for (let i = 0; i < PREFIX_LENGTH; i++) bytes[2 + i] = packet.sender.charCodeAt(i);
  view.setUint32(10, packet.epoch);
  view.setUint32(14, packet.starts);
  view.setUint32(18, packet.counter);
  view.setUint32(22, saturate(packet.incarnation, MAX_U32));
  view.setUint32(26, packet.digest[0]);
  view.setUint32(30, packet.digest[1]);
  view.setUint16(34, saturate(packet.mainAgeMs / 10, MAX_U16));
  const wall = saturate(packet.wall, 2 ** 48 - 1);
  view.setUint16(36, Math.floor(wall / 2 ** 32));
  view.setUint32(38, wall % 2 ** 32);
  view.setUint32(42, packet.echo);
  view.setUint16(46, packet.echoDelayMs === undefined ? MAX_U16 : saturate(packet.echoDelayMs * 10, MAX_U16));
  putLoad(view, 48, packet.load);
  bytes[53] = packet.relayed.length;
  packet.relayed.forEach((entry, i) => {
    const offset = RELAYS_OFFSET + i * RELAY_BYTES;
    view.setUint32(offset, entry.short);
    putLoad(view, offset + 4, entry.load);
    bytes[offset + 9] = saturate(entry.ageMs / RELAY_AGE_UNIT_MS, 0xff);
  });
  return disksOffset + disks.length;
}

function decodeBody(bytes: Uint8Array, type: HeartbeatPacketType, relays: number): HeartbeatPacket {
  let sender = '';
  for (let i = 0; i < PREFIX_LENGTH; i++) sender += String.fromCharCode(bytes[2 + i]!);
  const echoDelay = uint16(bytes, 46);
  const relayed = Array.from({ length: relays }, (_, i) => {
    const offset = RELAYS_OFFSET + i * RELAY_BYTES;
    const ageMs = bytes[offset + 9]! * RELAY_AGE_UNIT_MS;
    const load = { ...getLoad(bytes, offset + 4), ...getDisk(bytes, relays, i + 1) };
    return { short: uint32(bytes, offset), load, ageMs };
  });
  return {
    type,
    sender,
    epoch: uint32(bytes, 10),
    starts: uint32(bytes, 14),
    counter: uint32(bytes, 18),
    incarnation: uint32(bytes, 22),
    digest: [uint32(bytes, 26), uint32(bytes, 30)],
    mainAgeMs: uint16(bytes, 34) * 10,
    wall: uint16(bytes, 36) * 2 ** 32 + uint32(bytes, 38),
    echo: uint32(bytes, 42),
    echoDelayMs: echoDelay === MAX_U16 ? undefined : echoDelay / 10,
    load: { ...getLoad(bytes, 48), ...getDisk(bytes, relays, 0) },
    relayed,
  };
}

function putLoad(view: DataView, offset: number, load: HostLoad): void {
  const cpu = saturate(load.cpuMille, 0x3ff);
  const memory = saturate(load.memoryMille, 0x3ff);
  view.setUint8(offset, cpu >>> 2);
  view.setUint32(offset + 1, (cpu & 3) * 2 ** 30 + memory * 2 ** 20 + saturate(load.containers, 0xfffff));
}

function getLoad(bytes: Uint8Array, offset: number): HostLoad {
  const low = uint32(bytes, offset + 1);
  return {
    cpuMille: bytes[offset]! * 4 + (low >>> 30),
    memoryMille: (low >>> 20) & 0x3ff,
    containers: low & 0xfffff,
  };
}

const FULL = 128;

const diskByte = ({ disk }: HostLoad): number =>
  disk ? Math.min(100, Math.round(disk.usedMille / 10)) + 1 + (disk.isFull ? FULL : 0) : 0;

/** `at`: 0 for the sender, then the relayed hosts in their order. */
function getDisk(bytes: Uint8Array, relays: number, at: number): Pick<HostLoad, 'disk'> {
  const offset = RELAYS_OFFSET + relays * RELAY_BYTES + at;
  const byte = bytes[offset] ?? 0;
  const percent = Math.min(100, (byte % FULL) - 1);
  return percent < 0 ? {} : { disk: { usedMille: percent * 10, isFull: byte >= FULL } };
}

/** The first `length` bytes of `signed`, followed by the receiver's id. */
function withReceiver(length: number, receiver: HostId): Uint8Array {
  for (let i = 0; i < receiver.length; i++) signed[length + i] = receiver.charCodeAt(i);
  return signed.subarray(0, length + receiver.length);
}

const uint16 = (bytes: Uint8Array, at: number): number => bytes[at]! * 256 + bytes[at + 1]!;
const uint32 = (bytes: Uint8Array, at: number): number => uint16(bytes, at) * 65_536 + uint16(bytes, at + 2);
const saturate = (value: number, max: number): number => Math.min(max, Math.max(0, Math.floor(value)));
