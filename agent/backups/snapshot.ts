/** Makes one snapshot of a backup. */
import { z } from 'zod';
import { tagsOf } from './layout.ts';
import type { Step } from './request.ts';
import { type ResticHost, type ResticOptions, runRestic } from './restic.ts';

/** Deleting old backups locks a repository, which several stacks may share. */
export const AWAIT_LOCK = '--retry-lock=5m';

const summary = z.object({
  snapshot_id: z.string(),
  total_bytes_processed: z.number(),
  data_added_packed: z.number(),
});

/** Throws if restic could not read a file, although restic keeps such a snapshot. */
export async function makeSnapshot(
  host: ResticHost,
  { repository, run }: Pick<Step, 'repository' | 'run'>,
  args: string[],
  options: ResticOptions,
): Promise<{ snapshot: string; bytes: number; addedBytes: number }> {
  const tags = tagsOf(run).map((tag) => `--tag=${tag}`);
  // Without --force restic would skip files by their times, which a write through mmap leaves as they are.
  const words = [
    'backup',
    '--json',
    '--quiet',
    '--force',
    AWAIT_LOCK,
    `--host=${run.name}`,
    ...tags,
    ...args,
  ];
  const output = await runRestic(host, repository, words, options);
  const made = summary.parse(JSON.parse(output.trim().split('\n').at(-1) ?? ''));
  return {
    snapshot: made.snapshot_id,
    bytes: made.total_bytes_processed,
    addedBytes: made.data_added_packed,
  };
}
