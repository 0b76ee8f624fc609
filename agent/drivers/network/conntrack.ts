/**
 * Lists and deletes flows of the kernel's connection tracking by netlink, as the program `conntrack` does.
 * The numbers are from linux/netlink.h and linux/netfilter/nfnetlink_conntrack.h.
 */
import {
  encodeAttribute,
  NETLINK_FLAG,
  type NetlinkAttributes,
  NLA_F_NESTED,
  type OnNetlinkReply,
  parseAttributes,
  queryNetlink,
} from './netlink.ts';
import { AF_INET } from './raw-socket.ts';

/** One direction of a flow. */
export interface FlowTuple {
  source: string;
  sourcePort: number;
  destination: string;
  destinationPort: number;
}

export interface ConntrackFlow {
  original: FlowTuple;
  reply: FlowTuple;
  mark: number;
  /** one of `TCP_STATE`, or another state of a TCP flow */
  tcpState: number | undefined;
}

export const TCP_STATE = { synSent: 1, synReceived: 2, established: 3, finWait: 4, closeWait: 5 };

const [NETLINK_NETFILTER, IPS_SEEN_REPLY] = [12, 2];
const TYPE = { get: 0x101, delete: 0x102 };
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

/**
 * Selects the IPv4 flows of a protocol. `isUnanswered`: the caller wants only flows without a reply, so the
 * kernel may leave the others out.
 */
export interface FlowFilter {
  protocol: 'tcp' | 'udp';
  isUnanswered?: true;
}

const NUMBERS = { tcp: 6, udp: 17 };

/** Lists the flows that `isMeant` chooses, each with the key that names it. Rejects with one line. */
export async function listFlows(
  kind: FlowFilter,
  isMeant: (flow: ConntrackFlow) => boolean,
): Promise<(ConntrackFlow & { key: Buffer })[]> {
  const found: (ConntrackFlow & { key: Buffer })[] = [];
  await ask(TYPE.get, NETLINK_FLAG.dump, [filterOf(kind)], (attributes) => {
    const flow = flowOf(attributes, NUMBERS[kind.protocol]);
    if (flow && isMeant(flow)) found.push({ ...flow, key: keyOf(attributes) });
  });
  return found;
}

export async function deleteFlows(
  kind: FlowFilter,
  isStale: (flow: ConntrackFlow) => boolean,
): Promise<void> {
  const keys = (await listFlows(kind, isStale)).map(({ key }) => key);
  await ask(TYPE.delete, NETLINK_FLAG.ack, keys);
}

/** Kernels before 5.8 ignore the protocol in this filter, and those before 5.15 the status. */
function filterOf({ protocol, isUnanswered }: FlowFilter): Buffer {
  const number = encodeAttribute(PROTOCOL.number, Uint8Array.of(NUMBERS[protocol]));
  const flags = encodeAttribute(FILTER.originalFlags, Uint8Array.of(FILTER.protocolNumber, 0, 0, 0));
  const status = [
    encodeAttribute(CTA.status, new Uint8Array(4)),
    encodeAttribute(CTA.statusMask, Uint8Array.of(0, 0, 0, IPS_SEEN_REPLY)),
  ];
  return Buffer.concat([
    encodeAttribute(NLA_F_NESTED | CTA.original, encodeAttribute(NLA_F_NESTED | TUPLE.protocol, number)),
    encodeAttribute(NLA_F_NESTED | CTA.filter, flags),
    ...(isUnanswered ? status : []),
  ]);
}

function tupleOf(bytes: Buffer | undefined, number: number): FlowTuple | undefined {
  const parts = parseAttributes(bytes);
  const [ip, protocol] = [parseAttributes(parts.get(TUPLE.ip)), parseAttributes(parts.get(TUPLE.protocol))];
  if (protocol.get(PROTOCOL.number)?.[0] !== number) return undefined;
  return {
    source: ip.get(IP.source)?.join('.') ?? '',
    sourcePort: protocol.get(PROTOCOL.sourcePort)?.readUInt16BE() ?? 0,
    destination: ip.get(IP.destination)?.join('.') ?? '',
    destinationPort: protocol.get(PROTOCOL.destinationPort)?.readUInt16BE() ?? 0,
  };
}

function flowOf(attributes: NetlinkAttributes, protocol: number): ConntrackFlow | undefined {
  const original = tupleOf(attributes.get(CTA.original), protocol);
  const reply = original && tupleOf(attributes.get(CTA.reply), protocol);
  const tcpState = parseAttributes(parseAttributes(attributes.get(CTA.info)).get(INFO.tcp)).get(
    INFO.tcpState,
  )?.[0];
  return reply && { original, reply, tcpState, mark: attributes.get(CTA.mark)?.readUInt32BE() ?? 0 };
}

/**
 * Copies the attributes that name one flow. The original tuple must be among them: a deletion without one
 * flushes the whole table.
 */
const keyOf = (attributes: NetlinkAttributes): Buffer =>
  Buffer.concat(
    [NLA_F_NESTED | CTA.original, CTA.zone, CTA.id].flatMap((type) => {
      const value = attributes.get(type & ~NLA_F_NESTED);
      return value ? [encodeAttribute(type, value)] : [];
    }),
  );

/** struct nfgenmsg */
const HEAD = Uint8Array.of(AF_INET, 0, 0, 0);

const ask = (type: number, flags: number, bodies: readonly Buffer[], take?: OnNetlinkReply): Promise<void> =>
  queryNetlink({ protocol: NETLINK_NETFILTER, type, flags, head: HEAD }, bodies, take);
