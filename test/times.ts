/**
 * Keeps the time that each test file took at its last run, as lines of seconds and path, the slowest first.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { FileTime } from './summary.ts';

const TIMES = '.test-runs/times.txt';

/** Files that did not run keep their earlier time, unless they no longer exist. */
export function keepTimes(root: string, files: readonly FileTime[]): void {
  const path = join(root, TIMES);
  const earlier = existsSync(path) ? readFileSync(path, 'utf8') : '';
  const seconds = new Map<string, number>();
  for (const [, time, file = ''] of earlier.matchAll(/^ *([\d.]+) s +(.+)$/gm))
    seconds.set(file, Number(time));
  for (const { file, ms, isSkipped } of files) if (!isSkipped) seconds.set(file, ms / 1000);
  const lines = [...seconds]
    .filter(([file]) => existsSync(join(root, file)))
    .sort(([, a], [, b]) => b - a)
    .map(([file, time]) => `${time.toFixed(1).padStart(8)} s  ${file}\n`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, lines.join(''));
}
