/** The count of an agent's starts, which orders its heartbeats. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { countStart, raiseStarts } from '../../agent/base/system/boot.ts';

it('each start has a higher number than all before it, whatever the clock shows', () => {
  const dir = mkdtempSync(join(tmpdir(), 'starts-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  expect(countStart(dir, 5_000_000)).toBe(5_000);
  expect(countStart(dir, 0)).toBe(5_001);
  raiseStarts(dir, 7_000);
  expect(countStart(dir, 6_000_000)).toBe(7_001);
});

it('an agent starts and runs even if the count cannot be written', () => {
  const nowhere = join(tmpdir(), 'no-such-folder');
  expect(countStart(nowhere, 5_000_000)).toBe(5_000);
  expect(raiseStarts(nowhere, 7_000)).toBe(false);
});
