import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LogRing } from '../../agent/base/system/log-ring.ts';

const MIB = 1024 * 1024;
const timeOf = (ms: number): string => new Date(ms).toISOString();
const { signal } = new AbortController();

it('a log keeps its newest lines up to 1 MiB, and gives any range of them', async () => {
  const sizes = fc.array(fc.nat(16_000), { maxLength: 300, size: 'max' });
  const law = fc.property(sizes, fc.nat(100), fc.nat(300), async (lengths, tail, sinceMs) => {
    const ring = new LogRing();
    const written = lengths.map((length, ms) => `${ms} ${'é'.repeat(length)}`);
    for (const [ms, line] of written.entries()) ring.add(timeOf(ms), line);
    const read = async (range = {}): Promise<string[]> => {
      const lines: string[] = [];
      for await (const { line } of ring.read({ follow: false, signal, ...range })) lines.push(line);
      return lines;
    };
    const kept = await read();
    expect(kept).toEqual(written.slice(written.length - kept.length));
    const bytes = Buffer.byteLength(kept.join(''));
    expect(bytes).toBeLessThanOrEqual(MIB);
    if (kept.length < written.length) expect(bytes).toBeGreaterThan(0.95 * MIB);
    const from = Math.max(sinceMs, written.length - Math.min(tail, kept.length));
    expect(await read({ tail, sinceMs })).toEqual(written.slice(from));
  });
  await fc.assert(law, { seed: 1, numRuns: 8 });
});

it('a follower gets each line once, or is told how many it has missed', async () => {
  const law = fc.property(fc.array(fc.integer({ min: 1, max: 200 })), async (bursts) => {
    const [ring, over] = [new LogRing(), new AbortController()];
    const reader = ring.read({ follow: true, signal: over.signal });
    let waiting = reader.next();
    let [written, expected] = [0, 0];
    for (const burst of bursts) {
      for (let count = 0; count < burst; count++) ring.add(timeOf(0), `${written++}`.padEnd(10_000));
      for (; expected < written; waiting = reader.next()) {
        const { stream, line } = (await waiting).value;
        if (stream === 'stderr') expected += Number(line.split(': ')[1]);
        else expect(Number(line)).toBe(expected++);
      }
      expect(expected).toBe(written);
    }
    over.abort();
    expect((await waiting).done).toBe(true);
  });
  await fc.assert(law, { seed: 1, numRuns: 3 });
});
