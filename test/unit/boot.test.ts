/** The count of an agent's starts, which orders its heartbeats. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { incrementStartCount, raiseStoredStartCount } from '../../agent/base/system/boot.ts';

it('each start has a higher number than all before it, whatever the clock shows', () => {
  const dir = mkdtempSync(join(tmpdir(), 'starts-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  expect(incrementStartCount(dir, 5_000_000)).toBe(5_000);
  expect(incrementStartCount(dir, 0)).toBe(5_001);
  raiseStoredStartCount(dir, 7_000);
  expect(incrementStartCount(dir, 6_000_000)).toBe(7_001);
});

it('an agent starts and runs even if the count cannot be written', () => {
  const nowhere = join(tmpdir(), 'no-such-folder');
  expect(incrementStartCount(nowhere, 5_000_000)).toBe(5_000);
  expect(raiseStoredStartCount(nowhere, 7_000)).toBe(false);
});
