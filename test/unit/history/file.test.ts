/** The file of past usage in virtual time, compared with a plain list of all samples. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  createUsageBuffer,
  readUsageRange,
  type UsageFile,
  writeUsageTick,
} from '../../../agent/features/history/file.ts';
import { MAX_USAGE_SERIES } from '../../../agent/features/history/layout.ts';
import {
  joinUsagePoints,
  sampleToPoint,
  sumPointsOfHosts,
  USAGE_TICK_MS,
  type UsagePoint,
  type UsageSample,
} from '../../../agent/features/history/point.ts';
import { chooseUsageRange, usageRangeTimes } from '../../../agent/features/history/range.ts';

const [HOUR, DAY] = [240, 5_760];
const START = Date.UTC(2027, 0, 1) / USAGE_TICK_MS;
const MOST_BYTES = 8_000_000;
const scratch = createUsageBuffer();

/** A file in memory. A write beyond `room` stores what fits, and fails. */
function disk() {
  const file = {
    bytes: Buffer.alloc(MOST_BYTES),
    size: 0,
    room: MOST_BYTES,
    read: async (to: Buffer, _offset: number, length: number, at: number) => ({
      bytesRead: at >= file.size ? 0 : file.bytes.copy(to, 0, at, Math.min(file.size, at + length)),
    }),
    async write(from: Buffer, _offset: number, length: number, at: number) {
      const count = at >= file.room ? 0 : from.copy(file.bytes, at, 0, Math.min(length, file.room - at));
      if (count > 0) file.size = Math.max(file.size, at + count);
      if (count < length) throw new Error('ENOSPC');
    },
  };
  return file;
}

const sample = (value: number | null, restarts = 0): UsageSample => ({
  figures: [value, 7, null, 0],
  restarts,
});
const write = (file: UsageFile, tick: number, samples: Record<string, UsageSample>) =>
  writeUsageTick(file, scratch, tick, new Map(Object.entries(samples)));

/** Reads the last `ticks` ticks, shortly after the tick `now` was written. */
async function read(file: UsageFile, now: number, ticks: number, points = 1_000) {
  const nowMs = (now + 1.5) * USAGE_TICK_MS;
  const range = chooseUsageRange(nowMs - ticks * USAGE_TICK_MS, nowMs, points);
  const { fromMs, stepMs } = usageRangeTimes(range);
  const series = await readUsageRange(file, range, () => true);
  return { series, from: fromMs / USAGE_TICK_MS, step: stepMs / USAGE_TICK_MS, count: range.points };
}

const pause = fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 30 }), fc.integer({ min: 1, max: 3 * DAY }));
const lives = fc.array(fc.tuple(pause, fc.option(fc.nat(100_000)), fc.nat(3)), {
  minLength: 150,
  maxLength: 300,
});

it('returns the mean of each step and gaps elsewhere, over many rounds of all rings', async () => {
  const property = fc.property(lives, fc.integer({ min: 1, max: 1_000 }), async (life, points) => {
    const file = disk();
    const all: { tick: number; value: number | null; restarts: number }[] = [];
    let now = START;
    for (const [ticks, value, restarts] of life) {
      now += ticks;
      all.push({ tick: now, value, restarts });
      await write(file, now, { web: sample(value, restarts) });
    }
    for (const [ticks, ring] of [
      [HOUR, 1],
      [2 * DAY, 20],
      [35 * DAY, HOUR],
    ] as const) {
      const { series, from, step, count } = await read(file, now, ticks, points);
      expect(count).toBeLessThanOrEqual(points);
      expect(count * step).toBeGreaterThanOrEqual(ticks - step);
      const oldest = Math.floor(now / ring) * ring - ticks;
      for (const [at, point] of series.get('web')!.entries()) {
        const inside = all.filter(({ tick }) => tick >= oldest && Math.floor((tick - from) / step) === at);
        if (!point && inside.length === 0) continue;
        const known = inside.flatMap(({ value }) => value ?? []);
        expect(point?.counts).toEqual([known.length, inside.length, 0, inside.length]);
        expect(point?.restarts).toBe(inside.reduce((sum, one) => sum + one.restarts, 0));
        expect(point?.means[0]).toBeCloseTo(
          known.reduce((sum, one) => sum + one / known.length, 0),
          0,
        );
      }
    }
  });
  await fc.assert(property, { numRuns: 15 });
});

it('keeps 35 days of all series in less than 8 MB, and forgets what is older', async () => {
  const file = disk();
  const names = Array.from({ length: MAX_USAGE_SERIES }, (_, at) => `service${at}`);
  const end = START + 37 * DAY;
  for (let tick = START; tick <= end; tick += HOUR) {
    // The last column decides the size. Writing all columns in every hour would only take longer.
    const some = tick === START ? names : names.slice(-1);
    await write(file, tick, Object.fromEntries(some.map((name) => [name, sample(tick - START)])));
  }
  expect(file.size).toBeGreaterThan(7_900_000);
  const { series } = await read(file, end, 90 * DAY);
  expect([...series.keys()]).toEqual(names.slice(-1));
  const hours = Array.from({ length: 35 * 24 + 1 }, (_, at) => 2 * DAY + at * HOUR);
  expect(series.get(names.at(-1)!)?.map((point) => point?.means[0])).toEqual(hours);
});

it('shows gaps but no wrong figure after damage, a cut or a full disk, and goes on', async () => {
  const place = fc.oneof(
    fc.nat(600),
    fc.nat(99).map((row) => 43_520 + ((START + row) % 241) * 4_760),
  );
  const harms = fc.array(
    fc.tuple(fc.constantFrom('noise', 'cut', 'full'), place, fc.uint8Array({ minLength: 1, maxLength: 99 })),
    { minLength: 1, maxLength: 5 },
  );
  const property = fc.property(harms, async (list) => {
    const file = disk();
    let now = START;
    const go = async (ticks: number) => {
      for (const end = now + ticks; now < end; now++)
        await write(file, now, { a: sample(5), b: sample(9) }).catch(() => undefined);
    };
    await go(100);
    for (const [harm, at, noise] of list) {
      if (harm === 'noise') file.bytes.set(noise, at);
      if (harm === 'cut') [file.size] = [at, file.bytes.fill(0, at)];
      if (harm === 'full') file.room = at + noise.length;
      await go(3);
      file.room = MOST_BYTES;
    }
    await go(1);
    for (const ticks of [HOUR, DAY, 35 * DAY]) {
      const { series } = await read(file, now - 1, ticks);
      for (const [name, value] of Object.entries({ a: 5, b: 9 })) {
        const points = series.get(name) ?? [];
        expect(new Set(points.flatMap((point) => point?.means[0] ?? []))).toEqual(new Set([value]));
        expect(points.at(-1)).not.toBeNull();
      }
    }
  });
  await fc.assert(property, { numRuns: 30 });
});

it('gives the column of the longest idle series to a new one, and never that of a busy one', async () => {
  const file = disk();
  const busy = Object.fromEntries(
    Array.from({ length: MAX_USAGE_SERIES - 2 }, (_, at) => [`s${at}`, sample(1)]),
  );
  await write(file, START, { ...busy, older: sample(2), old: sample(3) });
  await write(file, START + HOUR, { ...busy, old: sample(3) });
  expect(await write(file, START + HOUR + 1, { fresh: sample(4), ...busy })).toEqual([]);
  const { series } = await read(file, START + HOUR + 1, DAY);
  expect([series.has('older'), series.has('old')]).toEqual([false, true]);
  expect(series.get('fresh')?.flatMap((point) => point?.means[0] ?? [])).toEqual([4]);
  const more = { late: sample(5), ...busy, old: sample(3), fresh: sample(4) };
  expect(await write(file, START + HOUR + 2, more)).toEqual(['late']);
});

it('loses only the steps that a wrong clock wrote over', async () => {
  const file = disk();
  for (let tick = 0; tick < 10; tick++) await write(file, START + tick, { web: sample(10) });
  for (const wrong of [START + HOUR + 20, START + 400 * DAY + 7 * HOUR + 50, 1_000])
    await write(file, wrong, { web: sample(999, 1) });
  for (let tick = 5; tick < HOUR + 30; tick++) await write(file, START + tick, { web: sample(10) });
  for (const ticks of [HOUR, DAY, 35 * DAY]) {
    const points = (await read(file, START + HOUR + 29, ticks)).series
      .get('web')!
      .filter((point) => point !== null);
    expect(new Set(points.map(({ means, restarts }) => `${means[0]} ${restarts}`))).toEqual(
      new Set(['10 0']),
    );
  }
});

it('adds up replicas, and counts a task that moved once', () => {
  const ran = (from: number, to: number): UsagePoint =>
    Array.from({ length: to - from }, (_, at) => sampleToPoint(from + at, sample(100))).reduce(
      joinUsagePoints,
    );
  const cpu = (...points: UsagePoint[]) => sumPointsOfHosts(points).figures[0];
  expect(cpu(ran(0, 240), ran(0, 240))).toBe(200);
  expect(cpu(ran(0, 100), ran(110, 240))).toBe(100);
  expect(cpu(ran(0, 240), ran(120, 240))).toBe(150);
  expect(cpu(joinUsagePoints(ran(0, 20), ran(200, 240)))).toBe(100);
  expect(cpu(joinUsagePoints(ran(0, 20), ran(200, 240)), ran(20, 200))).toBe(100);
  expect(cpu(ran(0, 1), sampleToPoint(0, sample(null)))).toBeNull();
});
