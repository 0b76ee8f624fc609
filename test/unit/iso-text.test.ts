import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isoText, MAX_DATE_MS } from '../../protocol/base/time.ts';

it('writes a time as Date does', async () => {
  const times = fc.oneof(
    fc.integer({ min: 0, max: Date.UTC(2500, 0) }),
    fc.integer({ min: 0, max: MAX_DATE_MS }),
  );
  const examples = [Date.UTC(2028, 1, 29, 23, 59), Date.UTC(2100, 2, 1), Date.UTC(2026, 11, 31), MAX_DATE_MS];
  await fc.assert(
    fc.property(times, (ms) => void expect(isoText(ms)).toBe(new Date(ms).toISOString())),
    { examples: examples.map((ms) => [ms]) },
  );
});
