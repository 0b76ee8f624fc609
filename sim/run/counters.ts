/**
 * Counts how often runs reach rare and difficult states: a state that no run reaches is not tested. A long
 * series of runs fails if one of these counts stays at zero.
 */
import type { StoreBatch } from '../../agent/loop/loop.ts';
import type { LogNoticeKind } from '../../protocol/base/notices.ts';
import { followsFailure, type TaskReason } from '../../protocol/base/reasons/reason.ts';
import type { State } from '../../protocol/base/state.ts';
import type { ClaimBody } from '../../protocol/rows/records/claim.ts';
import { bodyByOrigin } from '../../protocol/rows/records/table.ts';
import type { World } from '../world/world.ts';

/** Rare states that are counted by the kind of a log line, or by the reason of a claim. */
const BY_LOG: Partial<Record<string, string>> = {
  'accusation-refuted': 'suspicion refuted',
  'life-lost': 'own rows from before a lost store heard',
  'row-aside': 'row held aside',
  'store-failed': 'read-only until the store works',
  'engine-gone': 'engine outage',
  'tombstones-collected': 'tombstone collected',
} satisfies Partial<Record<LogNoticeKind, string>>;
const BY_REASON: Partial<Record<TaskReason['kind'], string>> = {
  resumed: 'own slot resumed after a restart',
  'taken-over': 'own slot taken over while away',
  outdated: 'old version released',
  moved: 'task moved to a host that came',
  refused: 'won, then refused at start',
  'other-writer': 'task waits for another writer',
  'bid-outlived': 'bid of an earlier start released',
};
const QUARANTINE = 'quarantine';

/** Rare states that are counted by the faults, and by rare.ts, which inspects the mesh. */
const BY_LOOK = [
  'orphan adopted',
  'duplicate claim healed',
  'duplicate container healed',
  'torn batch recovered',
  'mass grace',
  'endpoint found dead',
  'host suspected',
  'agent seen down',
  'main loop seen stalled',
  'rows repaired',
  'losing claim dropped',
  'unknown kind held',
  'crash at a persist: before',
  'crash at a persist: middle',
  'crash at a persist: after',
  'a copy of a host found out',
  'synced writes lost with the power',
  'store lost',
  'old snapshot restored',
  'rows missing from a store',
  'host left',
  'host removed',
  'live host removed',
  'host joined later',
  'all moved at once',
  'older version upgraded',
  'volume moved',
  'standby installed',
  'standby discarded',
  'last standby kept',
  'former data set aside',
];

export const RARE: readonly string[] = [
  ...Object.values(BY_LOG).filter((name) => name !== undefined),
  ...Object.values(BY_REASON),
  QUARANTINE,
  ...BY_LOOK,
];

export const countRare = (world: World, name: string): void =>
  void world.counters.set(name, (world.counters.get(name) ?? 0) + 1);

export function countLog(world: World, { kind }: Record<string, unknown>): void {
  const name = BY_LOG[String(kind)];
  if (name) countRare(world, name);
}

/** Counts what a host writes and drops of its own claims. */
export function countBatch(world: World, { self, table }: State, { put, remove }: StoreBatch): void {
  for (const { kind, id, group, origin } of put) {
    const body = kind === 'claim' && origin === self && bodyByOrigin(table, kind, id, group, self);
    if (body) countReason(world, body);
  }
  if (remove.some((key) => key.startsWith('claim/') && key.endsWith(`/${self}`)))
    countRare(world, 'losing claim dropped');
}

function countReason(world: World, { reason, lastFailure, score, container }: ClaimBody): void {
  // A bid always has a score, so this claim is an adopted container.
  if (score === 0 && container !== null) countRare(world, 'orphan adopted');
  if (!reason) return;
  const name = BY_REASON[reason.kind];
  if (name) countRare(world, name);
  if (followsFailure(reason) && lastFailure?.loop !== undefined) countRare(world, QUARANTINE);
}
