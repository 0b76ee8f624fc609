/**
 * The block from which a host's containers get their addresses. If two hosts took the same
 * one, network/lease.ts decides.
 */
import { isPrivate, RANGE_BITS, type Range } from '../addresses/range.ts';
import { type Check, flag, integer, list, object, oneOf, optional, ShapeError, text } from '../wire/shape.ts';
import type { RecordKind } from './kind.ts';

/** Only numbers: they are used in commands that program other hosts' kernels. */
const block = integer(0, 2 ** 24 - 1);

const anyRange = object({ first: block, bits: integer(RANGE_BITS.min, RANGE_BITS.max) });

/**
 * Checks that the range is private. Kernels would refuse any other range, which would stop the network of
 * every host.
 */
const range: Check<Range> = (value, path) => {
  const read = anyRange(value, path);
  if (isPrivate(read)) return read;
  throw new ShapeError(`${path}: expected a private range`);
};

/** A plain container on attachable networks (rule A4). */
const guest = object({
  /** last byte of its address */
  number: integer(2, 254),
  networks: list(text(200), 100),
  /** its name, then its aliases */
  names: list(text(253), 100),
  /** resolvers for names outside the mesh */
  resolvers: list(text(100), 20),
  /** all its networks are internal */
  isEnclosed: flag,
});
export type GuestBody = ReturnType<typeof guest>;

const parse = object({
  block,
  /** the mesh's range, as in its oldest lease (rule L2) */
  range,
  /** Unix ms by the host's clock: of two leases settled on both sides of a partition, the older one stays (rule L1) */
  since: integer(),
  /**
   * true once other hosts have had time to object: the host now uses the block, and hosts
   * that have not settled give way
   */
  settled: flag,
  /**
   * how packets for the block may travel: in a VXLAN tunnel, or routed directly from hosts on the same link
   */
  path: oneOf('vxlan', 'host-gw'),
  /** MTU of the host's own network */
  mtu: integer(576, 65_535),
  guests: optional(list(guest, 253)),
});
export type LeaseBody = Omit<ReturnType<typeof parse>, 'guests'> & { guests?: GuestBody[] | undefined };

export const lease: RecordKind<LeaseBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  mayWrite: (id, group, origin) => id === origin && group === 'block',
};
