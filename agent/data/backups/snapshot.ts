/** Makes the snapshots of a backup. */
import { z } from 'zod';
import { averageRate, bytes } from '../../../protocol/base/text/bytes.ts';
import { type Manifest, pathOf, tagsOf } from './layout.ts';
import { uploadsOf } from './progress.ts';
import type { Step, StepOptions } from './request.ts';
import { type ResticHost, type ResticOptions, runRestic } from './restic.ts';

/** Deleting old backups locks a repository, which several stacks may share. */
export const AWAIT_LOCK = '--retry-lock=5m';

/** This many characters hold the summary, which is restic's last line. */
const KEPT_OUTPUT = 16_000;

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
  { onProgress, ...options }: ResticOptions & { onProgress?(doneBytes: number): void },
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
  let output = '';
  const onOutput = (piece: Uint8Array): void => {
    output = (output + Buffer.from(piece).toString()).slice(-KEPT_OUTPUT);
    const done = [...output.matchAll(/"bytes_done":(\d+)[,}]/g)].at(-1)?.[1];
    if (done) onProgress?.(Number(done));
  };
  await runRestic(host, repository, words, { ...options, onOutput });
  const made = summary.parse(JSON.parse(output.trim().split('\n').at(-1) ?? ''));
  return {
    snapshot: made.snapshot_id,
    bytes: made.total_bytes_processed,
    addedBytes: made.data_added_packed,
  };
}

/** A copy of a volume that nothing writes. */
export interface Source extends Omit<Manifest['volumes'][number], 'snapshot' | 'path' | 'bytes'> {
  /** the path of the copy on this host */
  source: string;
  /** aborts if the copy is taken away */
  lost?: AbortSignal;
}

export interface SavedPart {
  volumes: Manifest['volumes'];
  pauseMs: number;
  addedBytes: number;
}

/** The copy of a bind mount lies beside its folder, so it may lie in another bind mount. */
const WITHOUT_COPIES = '--exclude=.*.shoal-snapshot';

export async function saveSources(
  host: ResticHost,
  request: Pick<Step, 'repository' | 'run'>,
  sources: readonly Source[],
  options: StepOptions,
): Promise<Omit<SavedPart, 'pauseMs'>> {
  const part: Omit<SavedPart, 'pauseMs'> = { volumes: [], addedBytes: 0 };
  for (const { source, lost = options.signal, ...volume } of sources) {
    const path = pathOf(volume.name);
    const upload = { backup: request.run.name, line: '' };
    const begunAt = performance.now();
    uploadsOf(host).add(upload);
    const { addedBytes, ...saved } = await makeSnapshot(host, request, [WITHOUT_COPIES, path], {
      ...options,
      mounts: [{ source, target: path }],
      signal: AbortSignal.any([options.signal, lost]),
      onProgress(done) {
        upload.line = `saved ${bytes(done)} of ${volume.name}, ${averageRate(done, performance.now() - begunAt)}`;
      },
    }).finally(() => uploadsOf(host).delete(upload));
    part.volumes.push({ ...volume, ...saved, path });
    part.addedBytes += addedBytes;
  }
  return part;
}
