/**
 * Writes and reads the file of past usage. Nothing of it stays in memory, so the file may be damaged or
 * deleted at any time.
 */
import {
  decodeUsageColumns,
  decodeUsagePoint,
  encodeUsageColumn,
  encodeUsagePoint,
  isValidSeriesName,
  MAX_USAGE_SERIES,
  SERIES_NAME_BYTES,
  SERIES_NAME_TABLE_BYTES,
  USAGE_POINT_BYTES,
  USAGE_RINGS,
  USAGE_ROW_BYTES,
  type UsageColumn,
  usageRowOffset,
} from './layout.ts';
import { joinUsagePoints, sampleToPoint, USAGE_TICK_MS, type UsagePoint, type UsageSample } from './point.ts';
import type { UsageRange } from './range.ts';

/** The part of a `FileHandle` that is used. */
export interface UsageFile {
  read(bytes: Buffer, offset: number, length: number, position: number): Promise<{ bytesRead: number }>;
  write(bytes: Buffer, offset: number, length: number, position: number): Promise<unknown>;
}

const HOUR_TICKS = 3_600_000 / USAGE_TICK_MS;
const ROWS_AT_ONCE = 32;

/** Bytes beyond the end of the file are 0. */
async function fill(file: UsageFile, bytes: Buffer, position: number): Promise<Buffer> {
  const { bytesRead } = await file.read(bytes, 0, bytes.length, position);
  return bytes.fill(0, bytesRead);
}

/** One writer uses this buffer again and again, so that ticks leave no garbage. */
export const createUsageBuffer = (): Buffer => Buffer.alloc(SERIES_NAME_TABLE_BYTES);

/**
 * Adds one sample to each named series. Returns the names that found no room; earlier names get room first.
 */
export async function writeUsageTick(
  file: UsageFile,
  scratch: Buffer,
  tick: number,
  samples: ReadonlyMap<string, UsageSample>,
): Promise<string[]> {
  const hour = Math.floor(tick / HOUR_TICKS);
  const columns = decodeUsageColumns(await fill(file, scratch, 0));
  const placed: [UsageColumn, UsagePoint][] = [];
  const leftOut: string[] = [];
  for (const [name, sample] of samples) {
    const known = columns.get(name);
    const index = known?.index ?? (isValidSeriesName(name) ? takeColumn(columns, samples, hour) : undefined);
    if (index === undefined) {
      leftOut.push(name);
      continue;
    }
    const column = { name, index, usedHour: hour };
    if (known?.usedHour !== hour)
      await file.write(encodeUsageColumn(column), 0, SERIES_NAME_BYTES, index * SERIES_NAME_BYTES);
    columns.set(name, column);
    placed.push([column, sampleToPoint(tick, sample)]);
  }
  const bytes = scratch.subarray(
    0,
    Math.max(0, ...placed.map(([{ index }]) => index + 1)) * USAGE_POINT_BYTES,
  );
  for (const ring of USAGE_RINGS) {
    const row = { ring, step: Math.floor(tick / ring.ticks) };
    await fill(file, bytes, usageRowOffset(row));
    for (const [column, point] of placed)
      encodeUsagePoint(bytes, column, row, joinUsagePoints(decodeUsagePoint(bytes, column, row), point));
    await file.write(bytes, 0, bytes.length, usageRowOffset(row));
  }
  return leftOut;
}

/**
 * Returns a free column, or frees the one that has been idle longest. A series that is being written keeps
 * its column.
 */
function takeColumn(
  columns: Map<string, UsageColumn>,
  busy: ReadonlyMap<string, unknown>,
  hour: number,
): number | undefined {
  if (columns.size < MAX_USAGE_SERIES) {
    const taken = new Set([...columns.values()].map(({ index }) => index));
    for (let index = 0; ; index++) if (!taken.has(index)) return index;
  }
  // An hour in the future comes from a wrong clock, and must not hold a column for ever.
  const usedAt = ({ usedHour }: UsageColumn): number => (usedHour > hour ? 0 : usedHour);
  const [idle] = [...columns.values()]
    .filter(({ name }) => !busy.has(name))
    .sort((a, b) => usedAt(a) - usedAt(b));
  if (idle) columns.delete(idle.name);
  return idle?.index;
}

/**
 * Returns the points of the wanted series, one for each step of the range. Series without any point are left
 * out.
 */
export async function readUsageRange(
  file: UsageFile,
  range: UsageRange,
  isWanted: (name: string) => boolean,
): Promise<Map<string, (UsagePoint | null)[]>> {
  const ring = USAGE_RINGS[range.ring]!;
  const columns = [...decodeUsageColumns(await fill(file, createUsageBuffer(), 0)).values()].filter(
    ({ name }) => isWanted(name),
  );
  const found = new Map<string, (UsagePoint | null)[]>();
  if (columns.length === 0) return found;
  const buffer = Buffer.alloc(ROWS_AT_ONCE * USAGE_ROW_BYTES);
  const end = range.lastStep + 1;
  let step = Math.max(range.firstStep, range.lastStep - ring.steps);
  while (step < end) {
    const rows = Math.min(ROWS_AT_ONCE, end - step, ring.steps + 1 - (step % (ring.steps + 1)));
    const bytes = await fill(
      file,
      buffer.subarray(0, rows * USAGE_ROW_BYTES),
      usageRowOffset({ ring, step }),
    );
    for (let row = 0; row < rows; row++, step++) {
      const at = Math.floor((step - range.firstStep) / range.stride);
      const bytesOfRow = bytes.subarray(row * USAGE_ROW_BYTES);
      for (const column of columns) {
        const point = decodeUsagePoint(bytesOfRow, column, { ring, step });
        if (!point) continue;
        const points = found.get(column.name) ?? Array<UsagePoint | null>(range.points).fill(null);
        points[at] = joinUsagePoints(points[at], point);
        found.set(column.name, points);
      }
    }
  }
  return found;
}
