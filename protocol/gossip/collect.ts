/**
 * Garbage collection of the tombstones of removed services (rule W2). Each host writes down which services
 * and hosts it knows. Once all hosts are alive and know the same services, one of them lists the services
 * that still exist. Services that are not on the list need no tombstone any more. Rule W2 also proves that no
 * existing service can be lost.
 */

import type { HostId } from '../base/identity.ts';
import { logNotice } from '../base/notices.ts';
import type { State } from '../base/state.ts';
import { type Hlc, hlcFromWall, hlcOfStamp } from '../base/time.ts';
import { encode } from '../base/wire/codec.ts';
import { sameValue } from '../base/wire/same.ts';
import { agreedWall } from '../membership/verdict/clocks.ts';
import { rendezvousHostFor } from '../membership/verdict/responsible.ts';
import { hasManyReleasedClaims } from '../membership/verdict/self.ts';
import { hostBody, hostState, isOnlyMember, knownHosts } from '../membership/verdict/view.ts';
import type { GcConfirmationBody } from '../rows/records/confirmation.ts';
import { REMOVED_GROUP } from '../rows/records/service.ts';
import { entryOf, hasEntry, rowIds } from '../rows/records/table.ts';
import { MAX_WATERMARK_SERVICES, WATERMARK_ROW } from '../rows/records/watermark.ts';
import { writeRow } from '../rows/records/write.ts';

/**
 * Confirms and collects when it is time. Writes nothing if nothing was removed, and at most one row per host
 * while a host is away. Called on ticks.
 */
export function collectTombstones(state: State): void {
  const { synced, nextCollectAt } = state.gossip;
  if (state.now < nextCollectAt || !(synced || isOnlyMember(state))) return;
  state.gossip.nextCollectAt = state.now + state.config.tunables.collectEveryMs;
  endReleases(state);
  // A lost or repaired store may lack living services, and the hosts that know them (rule W3).
  if (!synced) return;
  const removed = rowIds(state.table, 'service').filter((id) =>
    hasEntry(state.table, 'service', id, REMOVED_GROUP),
  );
  if (removed.length === 0) return;
  confirm(state, removed);
  if (tombstoneCollector(state) === state.self) collect(state, removed);
}

function confirm(state: State, removed: string[]): void {
  const upTo = settledUpTo(state);
  const newest = Math.max(...removed.map(hlcOfStamp).filter((at) => at <= upTo));
  if (newest === Number.NEGATIVE_INFINITY) return;
  const last = confirmationOf(state, state.self);
  if (last && last.upTo >= newest && sameValue(last.known, knownUpTo(state, last.upTo))) return;
  writeRow(state, 'confirmation', state.self, 'services', { upTo, known: knownUpTo(state, upTo) });
}

/**
 * Returns a stamp such that this host will create no more services before it. That stays true even if the
 * host loses its store, unless its clock is so far behind that it would refuse commands.
 */
const settledUpTo = (state: State): Hlc =>
  Math.min(state.meta.hlc, hlcFromWall(agreedWall(state) - 2 * state.config.tunables.maxClockSkewMs));

/**
 * Returns a hash of all services created up to then, removed ones included, and of all hosts that have to
 * confirm.
 */
function knownUpTo(state: State, upTo: Hlc): Uint8Array {
  const services = rowIds(state.table, 'service').filter((id) => hlcOfStamp(id) <= upTo);
  return state.crypto.hash(encode([services.sort(), stayingHosts(state)]));
}

/**
 * Returns the hosts that have to confirm. A host that has left for good brings nothing back and creates
 * nothing.
 */
const stayingHosts = (state: State): HostId[] =>
  knownHosts(state).filter((host) => !hostBody(state, host)?.left);

/** Returns the one operator host that collects, chosen by hash. Two collectors would do no harm. */
export function tombstoneCollector(state: State): HostId | undefined {
  const able = stayingHosts(state).filter((host) => state.gossip.members.get(host)?.role === 'operator');
  return rendezvousHostFor('tombstones', able);
}

function collect(state: State, removed: string[]): void {
  const created = rowIds(state.table, 'service').map(hlcOfStamp);
  // Each hash covers all hosts, so it is computed once for each set of services and not for each host.
  const hashes = new Map<number, Uint8Array>();
  const ownHash = (upTo: Hlc): Uint8Array => {
    const services = created.filter((at) => at <= upTo).length;
    const hash = hashes.get(services) ?? knownUpTo(state, upTo);
    hashes.set(services, hash);
    return hash;
  };
  const confirmed = stayingHosts(state).map((host) => confirmedBy(state, host, ownHash));
  const upTo = Math.min(...confirmed);
  const ended = removed.filter((id) => hlcOfStamp(id) <= upTo);
  if (ended.length === 0) return;
  const living = rowIds(state.table, 'service').filter((id) => hlcOfStamp(id) <= upTo && !ended.includes(id));
  if (living.length > MAX_WATERMARK_SERVICES) return;
  writeRow(state, 'watermark', WATERMARK_ROW.id, WATERMARK_ROW.group, { upTo, living: living.sort() });
  logNotice(state, 'tombstones-collected', { services: ended.length });
}

/**
 * Returns the stamp up to which `host` knows exactly the same services as this host; 0 if `host` is not
 * alive.
 */
function confirmedBy(state: State, host: HostId, ownHash: (upTo: Hlc) => Uint8Array): Hlc {
  const held = confirmationOf(state, host);
  if (!held || hostState(state, host) !== 'alive') return 0;
  return sameValue(held.known, ownHash(held.upTo)) ? held.upTo : 0;
}

/** Returns the host's confirmation, unless the host has lost its store or taken a new epoch since. */
function confirmationOf({ table }: State, host: HostId): GcConfirmationBody | undefined {
  const held = entryOf(table, 'confirmation', host, 'services', host);
  return held && held.row.epoch >= (table.epochs.get(host) ?? 0) ? held.body : undefined;
}

/**
 * Takes a new epoch if at least half of this host's claims are released (rule W4). A release cannot be
 * deleted singly, or an old row could claim that the task runs. A new epoch voids all releases, and the host
 * writes again only the rows that still count.
 */
function endReleases(state: State): void {
  if (hasManyReleasedClaims(state) && stayingHosts(state).every((host) => hostState(state, host) === 'alive'))
    state.local.nextEpoch ??= state.meta.epoch + 1;
}
