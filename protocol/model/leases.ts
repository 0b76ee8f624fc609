/**
 * Reads which block of container addresses each host has (rule L1). `network/overlay/lease.ts` takes and
 * settles them.
 */
import { type IpBlock, ipBlockOf, isBlockInRange } from '../base/addresses/range.ts';
import type { HostId } from '../base/identity.ts';
import type { State } from '../base/state.ts';
import { hostBody, liveHosts } from '../membership/verdict/view.ts';
import type { BlockLease, BlockLeases } from '../network/overlay/state.ts';
import { entriesOf, rowIds } from '../rows/records/table.ts';
import { INGRESS_PORTS_FEATURE } from './services/needs.ts';

/** Returns all leases, computed again when rows of leases or hosts have changed. */
export function blockLeasesOf(state: State): BlockLeases {
  const { network, table } = state;
  if (network.countedAt === table.leaseChanges) return network.leases;
  network.countedAt = table.leaseChanges;
  network.leases = readLeases(state);
  return network.leases;
}

function readLeases(state: State): BlockLeases {
  const all = rowIds(state.table, 'lease')
    .flatMap((host) =>
      entriesOf(state.table, 'lease', host).map(({ body }): BlockLease => ({ host, ...body })),
    )
    .filter(({ host }) => hostBody(state, host)?.left !== true)
    .sort(byStanding);
  const range = all[0]?.range ?? null;
  const holders = new Map<IpBlock, BlockLease>();
  for (const lease of all)
    if (range && isBlockInRange(range, lease.block) && !holders.has(lease.block))
      holders.set(lease.block, lease);
  return { range, holders, of: new Map(all.map((lease) => [lease.host, lease])) };
}

const byStanding = (a: BlockLease, b: BlockLease): number =>
  Number(b.settled) - Number(a.settled) || a.since - b.since || (a.host < b.host ? -1 : 1);

/** Returns the block that a host may use, which is the same in the view of all hosts. */
export function blockOfHost(state: State, host: HostId): IpBlock | undefined {
  const { of, holders } = blockLeasesOf(state);
  const lease = of.get(host);
  return lease?.settled && holders.get(lease.block) === lease ? lease.block : undefined;
}

/**
 * Lists the blocks that contain containers of the mesh, including those of failed hosts. The rest of the
 * range may belong to others: a new host may have networks of its own there.
 */
export function leasedBlocks(state: State): IpBlock[] {
  const former = state.network.up?.former ?? [];
  return [...new Set([...blockLeasesOf(state).holders.keys(), ...former])].sort((a, b) => a - b);
}

/** True for an address in the present block of its host. No packets are sent to other addresses. */
export const isAddressInHostBlock = (state: State, host: HostId, address: string | null): address is string =>
  address !== null && ipBlockOf(address) === blockOfHost(state, host);

/**
 * True for a new host of an encrypted mesh whose tunnel has not worked yet (rule X10). False if no earlier
 * member is alive, since the host is then cut off from nothing.
 */
export function awaitsFirstHandshake(state: State, host: HostId): boolean {
  const { of } = blockLeasesOf(state);
  // A host that offers ports on every host has the overlay network, and is about to take a lease.
  const isUntried = of.has(host)
    ? of.get(host)?.isUntried
    : hostBody(state, host)?.meets?.includes(INGRESS_PORTS_FEATURE);
  if (!isUntried) return false;
  return liveHosts(state).some((other) => {
    const lease = of.get(other);
    return lease?.settled && lease.plainWith && !lease.isUntried;
  });
}
