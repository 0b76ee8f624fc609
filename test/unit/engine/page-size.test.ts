import { expect, it } from 'vitest';
import { parseMemoryPageSize, readMemoryPageSize } from '../../../agent/drivers/engine/process/usage.ts';

const notes = (...numbers: bigint[]): Buffer => Buffer.from(BigUint64Array.from(numbers).buffer);

it('the page size is that of the kernel', async () => {
  expect(parseMemoryPageSize(notes(33n, 6n, 6n, 16_384n, 0n, 0n))).toBe(16_384);
  expect(parseMemoryPageSize(notes(33n, 7n, 0n, 0n))).toBe(4_096);
  expect((await readMemoryPageSize()) % 4_096).toBe(0);
});
