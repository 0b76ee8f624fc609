/**
 * The layout of `DATA/usage.bin`: the names of all series, then three rings of rows. A row has one point of
 * each series, so a tick changes only a few pages of the disk.
 *
 * Each name and point begins with a CRC-32. That of a point also covers its series and its time, which are
 * not stored. So a damaged point, a point of the ring's last round and a point of the column's former series
 * all read as gaps, and nothing is ever cleared.
 *
 * The file is written in place. Usage comes from each container's cgroup (v1 or v2) and from `/proc`. If the
 * agent can't see them, it logs one line and asks Docker for its stats. A host's traffic is that of its
 * network cards.
 */
import { crc32 } from 'node:zlib';
import { FIGURE_INDEXES, type UsagePoint } from './point.ts';

export const MAX_USAGE_SERIES = 170;
export const SERIES_NAME_BYTES = 256;
export const SERIES_NAME_TABLE_BYTES = MAX_USAGE_SERIES * SERIES_NAME_BYTES;
export const USAGE_POINT_BYTES = 28;
export const USAGE_ROW_BYTES = MAX_USAGE_SERIES * USAGE_POINT_BYTES;

/** A ring keeps `steps` whole steps of `ticks` ticks each, and the step that has begun. */
export interface UsageRing {
  ticks: number;
  steps: number;
  firstRow: number;
}

/** 15 seconds for an hour, 5 minutes for two days, an hour for 35 days */
export const USAGE_RINGS: readonly UsageRing[] = [
  { ticks: 1, steps: 240, firstRow: 0 },
  { ticks: 20, steps: 576, firstRow: 241 },
  { ticks: 240, steps: 840, firstRow: 818 },
];

/** A step of a ring, numbered from 1970. */
export interface UsageRow {
  ring: UsageRing;
  step: number;
}

export const usageRowOffset = ({ ring, step }: UsageRow): number =>
  SERIES_NAME_TABLE_BYTES + (ring.firstRow + (step % (ring.steps + 1))) * USAGE_ROW_BYTES;

/** The place of a series in all rows. */
export interface UsageColumn {
  name: string;
  index: number;
  /** the hour since 1970 in which the series was last written */
  usedHour: number;
}

/** Another layout needs another number here. Files of this layout then read as empty. */
const FORMAT = 1;
const CHECK_BYTES = 4;
const NAME_AT = 9;

export const isValidSeriesName = (name: string): boolean =>
  Buffer.byteLength(name) <= SERIES_NAME_BYTES - NAME_AT;

export function encodeUsageColumn({ name, usedHour }: UsageColumn): Buffer {
  const bytes = Buffer.alloc(SERIES_NAME_BYTES);
  bytes.writeUInt32LE(usedHour, 4);
  bytes[8] = bytes.write(name, NAME_AT);
  bytes.writeUInt32LE(crc32(bytes.subarray(CHECK_BYTES), FORMAT));
  return bytes;
}

/** Returns the columns by name. A damaged name frees its column. */
export function decodeUsageColumns(names: Buffer): Map<string, UsageColumn> {
  const columns = new Map<string, UsageColumn>();
  for (let index = 0; index < MAX_USAGE_SERIES; index++) {
    const at = index * SERIES_NAME_BYTES;
    const length = names[at + 8];
    if (!length) continue;
    if (names.readUInt32LE(at) !== crc32(names.subarray(at + CHECK_BYTES, at + SERIES_NAME_BYTES), FORMAT))
      continue;
    const name = names.toString('utf8', at + NAME_AT, at + NAME_AT + length);
    columns.set(name, { name, index, usedHour: names.readUInt32LE(at + 4) });
  }
  return columns;
}

const placeOf = (bytes: Buffer, { index }: UsageColumn): Buffer =>
  bytes.subarray(index * USAGE_POINT_BYTES, (index + 1) * USAGE_POINT_BYTES);

const checkOf = (place: Buffer, { name }: UsageColumn, { step }: UsageRow): number =>
  crc32(place.subarray(CHECK_BYTES), (crc32(name, FORMAT) + step) >>> 0);

/** Writes a point into the bytes of its row. */
export function encodeUsagePoint(bytes: Buffer, column: UsageColumn, row: UsageRow, point: UsagePoint): void {
  const place = placeOf(bytes, column);
  const start = row.step * row.ring.ticks;
  for (const at of FIGURE_INDEXES) {
    place.writeFloatLE(point.means[at]!, 4 + 4 * at);
    place[20 + at] = point.counts[at]!;
  }
  place.writeUInt16LE(Math.min(0xffff, point.restarts), 24);
  place[26] = point.firstTick - start;
  place[27] = point.lastTick - start;
  place.writeUInt32LE(checkOf(place, column, row));
}

/** Null if the row has no intact point of this series and step. */
export function decodeUsagePoint(bytes: Buffer, column: UsageColumn, row: UsageRow): UsagePoint | null {
  const place = placeOf(bytes, column);
  const check = place.readUInt32LE();
  if (check === 0 || check !== checkOf(place, column, row)) return null;
  const start = row.step * row.ring.ticks;
  return {
    means: FIGURE_INDEXES.map((at) => place.readFloatLE(4 + 4 * at)),
    counts: FIGURE_INDEXES.map((at) => place[20 + at]!),
    restarts: place.readUInt16LE(24),
    firstTick: start + place[26]!,
    lastTick: start + place[27]!,
  };
}
