/**
 * The block from which a host's containers get their addresses. If two hosts took the same
 * one, network/overlay/lease.ts decides.
 */
import { isPrivateRange, RANGE_PREFIX_LIMITS } from '../../base/addresses/range.ts';
import {
  flag,
  integer,
  list,
  object,
  oneOf,
  optional,
  refine,
  ShapeError,
  text,
  type Validator,
} from '../../base/wire/shape.ts';
import type { RecordKind } from './kind.ts';

/** A block is only a number, since it is used in commands that program other hosts' kernels. */
const block = integer(0, 2 ** 24 - 1);

const anyRange = object({ first: block, bits: integer(RANGE_PREFIX_LIMITS.min, RANGE_PREFIX_LIMITS.max) });

/**
 * Checks that the range is private. Kernels would refuse any other range, which would stop the network of
 * every host.
 */
const range = refine(anyRange, isPrivateRange, 'a private range');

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
export type GuestContainerRecord = ReturnType<typeof guest>;

/** Checks a public key in the form that `wg` takes, since it becomes part of other hosts' configuration. */
const publicKey: Validator<string> = (value, path) => {
  if (typeof value === 'string' && /^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/.test(value)) return value;
  throw new ShapeError(`${path}: expected 32 bytes in base64`);
};

/** A host's end of WireGuard. `isKernel` false: it runs `wireguard-go`. */
const wireGuard = object({ key: publicKey, isKernel: flag });
export type WireGuardEnd = ReturnType<typeof wireGuard>;

/**
 * Most hosts that a lease lists as plain. The others are sent encrypted packets without waiting for a
 * handshake.
 */
export const MAX_UNENCRYPTED_PEERS = 1_000;
export const MAX_AWAITED_NAT_PEERS = 1_000;
export const MAX_WIREGUARD_FAULT_LENGTH = 500;

const parse = object({
  block,
  /** the mesh's range, as in its oldest lease (rule L2) */
  range,
  /**
   * Unix ms by the host's clock: of two leases settled on both sides of a partition, the older one stays
   * (rule L1)
   */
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
  /** absent: the host cannot encrypt */
  wireGuard: optional(wireGuard),
  /** true: the host takes containers' packets from WireGuard without the tunnel inside (rule X12) */
  takesRoutes: optional(flag),
  /** why the host cannot encrypt, in words that complete `h1 has`; absent: it lacks WireGuard's programs */
  obstacle: optional(text(MAX_WIREGUARD_FAULT_LENGTH)),
  /**
   * blocks of the hosts that this one may still send plain packets to; absent: all, since encryption is off
   * (rule X2)
   */
  plainWith: optional(list(block, MAX_UNENCRYPTED_PEERS)),
  /** blocks of the hosts behind NAT whose handshake this host's WireGuard waits for (rule X7) */
  awaits: optional(list(block, MAX_AWAITED_NAT_PEERS)),
  /** true while a host that has joined an encrypted mesh has made no handshake yet (rule X10) */
  isUntried: optional(flag),
  /**
   * present while the mesh has no setting for encryption, and the host makes handshakes in advance: since
   * when, in Unix ms, and the blocks of the hosts with which it has a session (rule X11)
   */
  handshakes: optional(object({ since: integer(), greeted: list(block, MAX_UNENCRYPTED_PEERS) })),
});
type Parsed = ReturnType<typeof parse>;
type Optional =
  'guests' | 'wireGuard' | 'takesRoutes' | 'obstacle' | 'plainWith' | 'awaits' | 'isUntried' | 'handshakes';
export type LeaseBody = Omit<Parsed, Optional> & Partial<Pick<Parsed, Optional>>;

export const leaseKind: RecordKind<LeaseBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  mayWrite: (id, group, origin) => id === origin && group === 'block',
};
