import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { keepTimes } from '../times.ts';

test('a run replaces the times of the files that it ran, and drops those of deleted files', () => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-times-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const files = ['skipped', 'repeated', 'deleted'];
  for (const file of files) writeFileSync(join(root, file), '');
  keepTimes(
    root,
    files.map((file) => ({ file, ms: 1_500 })),
  );
  rmSync(join(root, 'deleted'));
  keepTimes(root, [
    { file: 'repeated', ms: 12_000 },
    { file: 'skipped', ms: 1, isSkipped: true },
  ]);
  expect(readFileSync(join(root, '.test-runs/times.txt'), 'utf8')).toBe(
    '    12.0 s  repeated\n     1.5 s  skipped\n',
  );
});
