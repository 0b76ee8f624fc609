/**
 * The replicated state: the newest row of each key, with indexes. merge.ts decides which rows get in. The
 * digest is the XOR of eight signature bytes of every stored row, including rows set aside (rule R6).
 */

import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import { slotService } from '../../base/slot.ts';
import type { ServiceReleases } from '../../model/services/releases/list.ts';
import type { KindName, RecordBodies } from './index.ts';
import type { RowEntry } from './kind.ts';
import { type Row, type RowKey, rowKey } from './row.ts';

export type TableDigest = [high: number, low: number];

export const isSameDigest = (a: TableDigest, b: TableDigest): boolean => a[0] === b[0] && a[1] === b[1];
export const DIGEST_BUCKETS = 256;
/** approximate size of a row without its body */
const ROW_BYTES = 200;

/**
 * Rows of one index by their keys. `list` keeps them as an array, since reads are far more frequent than
 * changes.
 */
interface Entries extends Map<string, RowEntry> {
  list: readonly RowEntry[] | null;
}

export interface Table {
  rows: Map<RowKey, Row>;
  /** parsed rows: kind -> id -> `group/origin` -> entry; entries of unknown kinds have no content */
  kinds: Map<string, Map<string, Entries>>;
  /** claims and rollouts by service id, to drop those of a removed service */
  byService: Map<string, Entries>;
  byOrigin: Map<HostId, Entries>;
  /** the claims in `byOrigin`, which are read constantly */
  claimsByOrigin: Map<HostId, Entries>;
  /** copies of anonymous volumes, by their slot */
  unnamedBySlot: Map<string, Entries>;
  /** the host records, which are read even more often than claims */
  hosts: Map<HostId, RowEntry<RecordBodies['host']>>;
  /** the hosts whose record has a shutdown */
  shutdowns: Set<HostId>;
  /** epoch of each origin's newest certificate: its older rows about itself are void (rule R5) */
  epochs: Map<HostId, number>;
  /** size of each origin's rows, including rows set aside */
  heldBytes: Map<HostId, number>;
  /** rows whose stamp is too far ahead: part of the digest, never read (rule R13) */
  aside: Map<RowKey, Row>;
  digest: TableDigest;
  buckets: Uint32Array;
  /**
   * existing hosts, sorted, and hosts that may have been added or removed since (see
   * membership/verdict/view.ts)
   */
  knownHosts: readonly HostId[];
  unlisted: Set<HostId>;
  /** hosts whose rows have changed since hosts were last judged (see membership/verdict/doubtful.ts) */
  unjudged: Set<HostId>;
  /** hosts that operators removed; null: must be computed again (see merge.ts) */
  removedHosts: ReadonlySet<HostId> | null;
  /**
   * cache of accusations and objections by accused host; an entry is dropped when they may have changed (see
   * membership/verdict/verdict.ts)
   */
  alertsAbout: Map<HostId, ReadonlyMap<HostId, RecordBodies['alert']>>;
  /** counts added and removed rows: a result computed at the same count is still valid */
  changes: number;
  /** value of `changes` at the last change of any service, and of each service; removed services have none */
  servicesChangedAt: number;
  serviceChangedAt: Map<string, number>;
  /** value of `changes` at the last change of each service's claims and rollouts */
  claimsChangedAt: Map<string, number>;
  /**
   * ids of existing services by name, the holder of the name first; null: must be computed again (see
   * services/read.ts)
   */
  namedServices: ReadonlyMap<string, readonly string[]> | null;
  /**
   * cache of generation floors by service; emptied when any floor may have changed (see records/rollout.ts)
   */
  generationFloors: Map<string, string>;
  /** a cache of `releasesOf` */
  releases: Map<string, ServiceReleases>;
  /**
   * counts changes of rows about hosts: host records, accusations, probes and operators'
   * settings (see membership/verdict/doubtful.ts)
   */
  hostChanges: number;
  /** counts changes of leases and host records (see network/overlay/lease.ts) */
  leaseChanges: number;
}

export const createTable = (): Table => ({
  rows: new Map(),
  kinds: new Map(),
  byService: new Map(),
  byOrigin: new Map(),
  claimsByOrigin: new Map(),
  unnamedBySlot: new Map(),
  hosts: new Map(),
  shutdowns: new Set(),
  epochs: new Map(),
  heldBytes: new Map(),
  aside: new Map(),
  digest: [0, 0],
  buckets: new Uint32Array(DIGEST_BUCKETS * 2),
  knownHosts: [],
  unlisted: new Set(),
  unjudged: new Set(),
  removedHosts: null,
  alertsAbout: new Map(),
  changes: 0,
  servicesChangedAt: 0,
  serviceChangedAt: new Map(),
  namedServices: null,
  claimsChangedAt: new Map(),
  generationFloors: new Map(),
  releases: new Map(),
  hostChanges: 0,
  leaseChanges: 0,
});

/** Returns a table with the same rows. Writes to it leave this one as it is. */
export function copyTable(table: Table): Table {
  const copy = createTable();
  for (const entries of table.byOrigin.values())
    for (const [key, entry] of entries) insertEntry(copy, key, entry);
  const { epochs, aside, knownHosts, unlisted, changes, servicesChangedAt } = table;
  return Object.assign(copy, {
    epochs: new Map(epochs),
    aside: new Map(aside),
    knownHosts,
    unlisted: new Set(unlisted),
    changes,
    servicesChangedAt,
    serviceChangedAt: new Map(table.serviceChangedAt),
    claimsChangedAt: new Map(table.claimsChangedAt),
  });
}

function indexHost(table: Table, entry: RowEntry<RecordBodies['host']>): void {
  table.hosts.set(entry.row.id, entry);
  if (entry.body.shutdown) table.shutdowns.add(entry.row.id);
}

export function insertEntry(table: Table, key: RowKey, entry: RowEntry): void {
  const { row } = entry;
  table.rows.set(key, row);
  addTo(table.byOrigin, row.origin, key, entry);
  if (row.kind === 'claim') addTo(table.claimsByOrigin, row.origin, key, entry);
  else if (row.kind === 'host') indexHost(table, entry as RowEntry<RecordBodies['host']>);
  const service = serviceOf(row);
  if (service !== undefined) addTo(table.byService, service, key, entry);
  const slot = slotOfCopy(entry);
  if (slot !== undefined) addTo(table.unnamedBySlot, slot, key, entry);
  const index = table.kinds.get(row.kind) ?? new Map<string, Entries>();
  table.kinds.set(row.kind, index);
  addTo(index, row.id, `${row.group}/${row.origin}`, entry);
  countOriginBytes(table, row, 1);
  updateDigest(table, row);
}

/** Adjusts the size of the origin's rows: a row was added (1) or removed (-1). */
export function countOriginBytes({ heldBytes }: Table, row: Row, change: 1 | -1): void {
  heldBytes.set(row.origin, (heldBytes.get(row.origin) ?? 0) + change * (row.body.length + ROW_BYTES));
}

export function removeRow(table: Table, row: Row): Row {
  const key = rowKey(row);
  table.rows.delete(key);
  const slot = slotOfCopy(table.byOrigin.get(row.origin)?.get(key));
  if (slot !== undefined) takeFrom(table.unnamedBySlot, slot, key);
  takeFrom(table.byOrigin, row.origin, key);
  if (row.kind === 'claim') takeFrom(table.claimsByOrigin, row.origin, key);
  else if (row.kind === 'host') {
    table.hosts.delete(row.id);
    table.shutdowns.delete(row.id);
  }
  const service = serviceOf(row);
  if (service !== undefined) takeFrom(table.byService, service, key);
  const index = table.kinds.get(row.kind);
  if (index) takeFrom(index, row.id, `${row.group}/${row.origin}`);
  countOriginBytes(table, row, -1);
  updateDigest(table, row);
  return row;
}

/** Returns the service to which a claim or rollout belongs. */
function serviceOf(row: Row): string | undefined {
  if (row.kind === 'rollout') return row.id;
  return row.kind === 'claim' ? slotService(row.id) : undefined;
}

const slotOfCopy = (entry: RowEntry | undefined): string | undefined =>
  entry?.row.kind === 'copy' ? (entry.body as RecordBodies['copy'] | undefined)?.unnamed?.slot : undefined;

export const anonymousCopyEntries = (table: Table, slot: string): readonly RowEntry<RecordBodies['copy']>[] =>
  listOf(table.unnamedBySlot.get(slot)) as readonly RowEntry<RecordBodies['copy']>[];

type Index = Map<string, Entries>;

function addTo(index: Index, name: string, key: string, entry: RowEntry): void {
  const entries = index.get(name) ?? Object.assign(new Map<string, RowEntry>(), { list: null });
  index.set(name, entries);
  entries.set(key, entry);
  entries.list = null;
}

function takeFrom(index: Index, name: string, key: string): void {
  const entries = index.get(name);
  if (!entries) return;
  entries.delete(key);
  entries.list = null;
  if (entries.size === 0) index.delete(name);
}

function listOf(entries: Entries | undefined): readonly RowEntry[] {
  if (!entries) return NONE;
  entries.list ??= [...entries.values()];
  return entries.list;
}

const NONE: readonly RowEntry[] = [];

/**
 * Eight bytes of the signature identify a row's exact content: Ed25519 is deterministic, and its bytes look
 * random.
 */
export const rowFingerprint = ({ sig }: Row): TableDigest => [wordAt(sig, 0), wordAt(sig, 4)];

const wordAt = (bytes: Uint8Array, at: number): number =>
  ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;

export const digestBucketOf = (key: RowKey): number => hash32(key) % DIGEST_BUCKETS;

/** Adds a row to the digest or removes it, and invalidates the caches that depend on the row. */
export function updateDigest(table: Table, row: Row): void {
  noteChange(table, row);
  const [high, low] = rowFingerprint(row);
  const at = digestBucketOf(rowKey(row)) * 2;
  table.buckets[at] = (table.buckets[at] ?? 0) ^ high;
  table.buckets[at + 1] = (table.buckets[at + 1] ?? 0) ^ low;
  table.digest[0] = (table.digest[0] ^ high) >>> 0;
  table.digest[1] = (table.digest[1] ^ low) >>> 0;
}

const ABOUT_HOSTS: ReadonlySet<string> = new Set<KindName>(['host', 'node', 'alert', 'probe']);

function noteChange(table: Table, row: Row): void {
  table.changes += 1;
  if (row.kind === 'host' || row.kind === 'lease') table.leaseChanges += 1;
  if (ABOUT_HOSTS.has(row.kind)) {
    table.hostChanges += 1;
    table.unjudged.add(row.id);
  }
  if (row.kind === 'host' || row.kind === 'alert') table.alertsAbout.delete(row.id);
  if (row.kind === 'service' || row.kind === 'rollout') {
    table.generationFloors.clear();
    table.releases.delete(row.id);
    table.servicesChangedAt = table.changes;
    noteChangeIn(table, table.serviceChangedAt, row.id, table.kinds.get('service'));
  }
  if (row.kind === 'host' || row.kind === 'node') {
    table.unlisted.add(row.id);
    if (row.group === 'removed') table.removedHosts = null;
  } else if (row.kind === 'service') {
    table.namedServices = null;
  } else {
    const service = serviceOf(row);
    if (service !== undefined) noteChangeIn(table, table.claimsChangedAt, service, table.byService);
  }
}

/**
 * Notes the change of a service. Services without rows are forgotten, or the map would grow
 * with every service ever removed.
 */
function noteChangeIn(
  { changes }: Table,
  changedAt: Map<string, number>,
  service: string,
  held: ReadonlyMap<string, unknown> | undefined,
): void {
  if (held?.has(service)) changedAt.set(service, changes);
  else changedAt.delete(service);
}

/** Returns the present rows of an object. The list does not change while it is read. */
export const entriesOf = <K extends KindName>(
  table: Table,
  kind: K,
  id: string,
): readonly RowEntry<RecordBodies[K]>[] => asKind(kind, table.kinds.get(kind)?.get(id));

/** Returns the row of that group and origin. */
export function entryOf<K extends KindName>(
  table: Table,
  kind: K,
  id: string,
  group: string,
  origin: HostId,
): RowEntry<RecordBodies[K]> | undefined {
  const object = table.kinds.get(kind)?.get(id);
  // Searching a short list is faster than building the key, and nearly all objects have few rows.
  if (object && object.size > FEW)
    return object.get(`${group}/${origin}`) as RowEntry<RecordBodies[K]> | undefined;
  for (const entry of asKind(kind, object))
    if (entry.row.group === group && entry.row.origin === origin) return entry;
  return undefined;
}

const FEW = 8;

export const rowIds = (table: Table, kind: KindName): string[] => [...(table.kinds.get(kind)?.keys() ?? [])];

export const hasEntry = (table: Table, kind: KindName, id: string, group: string): boolean => {
  for (const { row } of entriesOf(table, kind, id)) if (row.group === group) return true;
  return false;
};

/** Returns the body that `origin` wrote. For rows about the writer itself, the origin is the id. */
export const bodyByOrigin = <K extends KindName>(
  table: Table,
  kind: K,
  id: string,
  group: string,
  origin: HostId = id,
): RecordBodies[K] | undefined => entryOf(table, kind, id, group, origin)?.body;

/** Returns the newest row of a field group, by (stamp, host). */
export function latestEntry<K extends KindName>(
  table: Table,
  kind: K,
  id: string,
  group: string,
): RowEntry<RecordBodies[K]> | undefined {
  let best: RowEntry<RecordBodies[K]> | undefined;
  for (const entry of entriesOf(table, kind, id)) {
    if (entry.row.group === group && (!best || isLater(entry.row, best.row))) best = entry;
  }
  return best;
}

const isLater = (a: Row, b: Row): boolean => a.hlc > b.hlc || (a.hlc === b.hlc && a.origin > b.origin);

export const entriesOfService = ({ byService }: Table, service: string): readonly RowEntry[] =>
  listOf(byService.get(service));
export const entriesOfOrigin = ({ byOrigin }: Table, origin: HostId): readonly RowEntry[] =>
  listOf(byOrigin.get(origin));
export const claimsOfOrigin = (
  { claimsByOrigin }: Table,
  origin: HostId,
): readonly RowEntry<RecordBodies['claim']>[] => asKind('claim', claimsByOrigin.get(origin));

/**
 * Gives entries the body type of their kind. That is safe, since merge.ts parses each body before it is
 * inserted.
 */
const asKind = <K extends KindName>(
  _kind: K,
  held: Entries | undefined,
): readonly RowEntry<RecordBodies[K]>[] => listOf(held) as readonly RowEntry<RecordBodies[K]>[];
