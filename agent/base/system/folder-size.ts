/** Measures the disk space that a folder takes. */
import { execFile } from 'node:child_process';

const MAX_MEASURE_MS = 100_000;

/**
 * Null if the folder cannot be measured. `du` fails if a file goes while it counts, but still prints the sum
 * of the others.
 */
export const folderBytes = (folder: string): Promise<number | null> =>
  new Promise((resolve) =>
    execFile('du', ['-skx', folder], { timeout: MAX_MEASURE_MS }, (_, output) => {
      const kib = Number.parseInt(output, 10);
      resolve(Number.isNaN(kib) ? null : kib * 1024);
    }),
  );
