/**
 * Decides which block a host has. A host writes its claim on a block, gives the others time to object, and
 * only then makes its network. If two hosts claim a block, the rows alone decide: settled before unsettled,
 * then the older one (rule L1); the other host takes another block.
 */

import {
  type AddressRange,
  blockCidr,
  blockCount,
  type IpBlock,
  ipBlockOf,
  overlapsBlock,
  rangeCidr,
} from '../../base/addresses/range.ts';
import { hash32 } from '../../base/random.ts';
import { log, type State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { sameValue } from '../../base/wire/same.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { hostAddressOf, hostBody, knownHosts, liveHosts } from '../../membership/verdict/view.ts';
import { blockLeasesOf } from '../../model/leases.ts';
import { MAX_AWAITED_NAT_PEERS, MAX_WIREGUARD_FAULT_LENGTH } from '../../rows/records/lease.ts';
import { entriesOf, rowIds } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';
import { isStillUntried } from './first-handshake.ts';
import { leaseHandshakes } from './handshakes.ts';
import { leaseEncryptionFields } from './plain-with.ts';
import { BLOCKS_NOT_EXHAUSTED, type BlockLease, type OverlayConfig } from './state.ts';

/**
 * Blocks that are tried by hash before the first free one is taken, so that hosts on both sides of a
 * partition hardly ever choose the same.
 */
const DRAWS = 64;

/**
 * Takes a lease, settles it, or takes another when it was lost; runs after each step. Without an overlay
 * network it gives the lease up.
 */
export function maintainBlockLease(state: State): void {
  const { config, local, network } = state;
  if (!config.network && blockLeasesOf(state).of.size === 0) return;
  if (!local.isReady) return;
  if (hostBody(state, state.self)?.left !== false) return;
  const own = blockLeasesOf(state).of.get(state.self);
  if (!config.network)
    return own?.settled || own?.wireGuard || own?.plainWith
      ? writeLease(state, { ...own, settled: false })
      : undefined;
  if (!own && isAskingItsWay(state)) return;
  if (!own || blockLeasesOf(state).holders.get(own.block) !== own) return claimBlock(state, config.network);
  if (network.fullAt !== BLOCKS_NOT_EXHAUSTED)
    Object.assign(network, { failure: null, fullAt: BLOCKS_NOT_EXHAUSTED });
  if (own.settled) return keepPath(state, own, config.network);
  network.settlesAt ??= state.now + config.tunables.leaseSettleMs;
  if (state.now < network.settlesAt && liveHosts(state).length > 1) return;
  network.settlesAt = null;
  writeLease(state, { ...own, settled: true });
  log(state, 'info', `containers of this host get addresses from ${blockCidr(own.block)}`);
}

/**
 * True while a new host lacks the rows of the others. A block or range chosen now could be, or have been, in
 * use by them.
 */
function isAskingItsWay({ gossip, membership, now, config }: State): boolean {
  const { resumeAloneMs, loneVerdictMs } = config.tunables;
  return (
    !gossip.synced && now - membership.startedAt < (gossip.peers.size === 0 ? resumeAloneMs : loneVerdictMs)
  );
}

/**
 * Updates the lease if the agent was started with another path, or the MTU of its network or its encryption
 * has changed.
 */
function keepPath(state: State, own: BlockLease, config: OverlayConfig): void {
  const [path, mtu] = [config.path, state.network.up?.mtu ?? config.mtu];
  const { wireGuard, plainWith } = leaseEncryptionFields(state, blockLeasesOf(state), own);
  const isSame =
    sameValue(own.wireGuard, wireGuard) &&
    sameValue(own.plainWith, plainWith) &&
    sameValue(own.awaits, awaitedBlocks(state)) &&
    sameValue(own.handshakes, leaseHandshakes(state, own)) &&
    own.takesRoutes === takesRoutes(state, own) &&
    own.isUntried === isStillUntried(state, own) &&
    own.obstacle === ownObstacle(state);
  if (own.path !== path || own.mtu !== mtu || !isSame) writeLease(state, { ...own, path, mtu });
}

function claimBlock(state: State, config: OverlayConfig): void {
  const { network } = state;
  if (network.failure !== null && network.fullAt === state.table.leaseChanges) return;
  const { range: agreed, of } = blockLeasesOf(state);
  const range = agreed ?? config.range;
  const block = freeBlock(state, config, range);
  const lost = of.get(state.self);
  if (block === undefined) return noteFull(state, range);
  if (lost)
    log(
      state,
      'warn',
      `${blockCidr(lost.block)} belongs to another host: this host uses ${blockCidr(block)} instead`,
    );
  const { path, mtu } = config;
  network.settlesAt = state.now + state.config.tunables.leaseSettleMs;
  writeLease(state, { host: state.self, block, range, since: state.wall, settled: false, path, mtu });
}

function writeLease(state: State, { host, ...body }: BlockLease): void {
  const leases = blockLeasesOf(state);
  const fields = leaseEncryptionFields(state, leases, leases.of.get(host));
  writeRow(state, 'lease', host, 'block', {
    ...body,
    ...fields,
    obstacle: ownObstacle(state),
    awaits: awaitedBlocks(state),
    takesRoutes: takesRoutes(state, leases.of.get(host)),
    isUntried: isStillUntried(state, leases.of.get(host)),
    handshakes: leaseHandshakes(state, leases.of.get(host)),
  });
}

/** Until the driver has reported, the kernel may still have the rules of the previous release. */
const takesRoutes = ({ network }: State, own: BlockLease | undefined): true | undefined =>
  network.up?.wireGuard || own?.takesRoutes ? true : undefined;

const awaitedBlocks = ({ network }: State): IpBlock[] | undefined =>
  network.up?.awaits?.slice(0, MAX_AWAITED_NAT_PEERS);

/** Returns why this host cannot encrypt, unless it only lacks the programs. */
function ownObstacle({ network: { up, failure } }: State): string | undefined {
  const why = up ? up.wireGuardFault : (failure ?? undefined) && `no overlay network: ${failure}`;
  return why && elideMiddle(why, MAX_WIREGUARD_FAULT_LENGTH);
}

function freeBlock(state: State, config: OverlayConfig, range: AddressRange): IpBlock | undefined {
  const count = blockCount(range);
  // A route to a block with a member's own address in it would cut that member off.
  const members = knownHosts(state).map((host) => ipBlockOf(hostAddressOf(state, host)?.address ?? ''));
  const used = new Set([...members, ...[...blockLeasesOf(state).of.values()].map(({ block }) => block)]);
  const isFree = (block: IpBlock): boolean =>
    !used.has(block) && !config.taken.some((subnet) => overlapsBlock(subnet, block));
  const blockAt = (at: number): IpBlock => range.first + (at % count);
  const drawn = Array.from({ length: DRAWS }, (_, draw) => blockAt(hash32(`${state.self} ${draw}`)));
  const free = [...drawn, ...Array.from({ length: count }, (_, at) => blockAt(at))].filter(isFree);
  const former = formerBlocks(state);
  return free.find((block) => !former.has(block)) ?? free[0];
}

/**
 * Lists the blocks of hosts that have left or were removed. A host with old rules may still send there
 * (rule L9).
 */
function formerBlocks({ table }: State): Set<IpBlock | undefined> {
  const kinds = ['lease', 'revocation'] as const;
  const rows = kinds.flatMap((kind) => rowIds(table, kind).flatMap((host) => entriesOf(table, kind, host)));
  return new Set(rows.map(({ body }) => body.block));
}

function noteFull(state: State, range: AddressRange): void {
  state.network.fullAt = state.table.leaseChanges;
  if (state.network.failure !== null) return;
  state.network.failure = `no subnet of the mesh's address range ${rangeCidr(range)} is free for this host: each is used by another host or overlaps a route on this one`;
  log(state, 'error', state.network.failure);
  publishHost(state);
}

/**
 * True while a container that starts now would get no address on the overlay network, or one that will be
 * given up.
 */
export function isOverlayAwaited(state: State): boolean {
  const { up, failure } = state.network;
  if (!state.config.network || failure !== null) return false;
  return up === null || up.block !== blockLeasesOf(state).of.get(state.self)?.block;
}
