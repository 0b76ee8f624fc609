/**
 * The block from which a host's containers get their addresses. If two hosts took the same
 * one, network/lease.ts decides.
 */
import { isPrivate, RANGE_BITS, type Range } from '../addresses/range.ts';
import { type Check, flag, integer, object, oneOf, ShapeError } from '../wire/shape.ts';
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
});
export type LeaseBody = ReturnType<typeof parse>;

export const lease: RecordKind<LeaseBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  mayWrite: (id, group, origin) => id === origin && group === 'block',
};
