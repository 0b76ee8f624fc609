/**
 * Measures the processor time of a long test file: that of its own process, of everything that it starts, and
 * of the containers on its hosts. Vitest loads this before each long file, and `reporter.ts` reads the
 * result.
 */
import { afterAll } from 'vitest';
import { startCounting } from './hosts/processor-time.ts';
import { available } from './hosts/setup.ts';

if (available().ok) {
  const stopCounting = startCounting();
  // This hook is the first one of the file, so it runs after the others have taken the hosts down.
  // biome-ignore lint/correctness/noEmptyPattern: vitest requires a pattern here
  afterAll(({}, file) => {
    file.meta.processorMs = stopCounting();
  });
}
