/** Makes the snapshots of a backup. */
import { z } from 'zod';
import { formatByteRate, formatBytes } from '../../../protocol/base/text/bytes.ts';
import { type BackupManifest, backupTags, pathInRepository } from './layout.ts';
import { activeBackupUploads } from './progress.ts';
import type { BackupStep, BackupStepOptions } from './request.ts';
import { type ResticContext, type ResticOptions, runRestic } from './restic.ts';

/** Deleting old backups locks a repository, which several stacks may share. */
export const RETRY_LOCK_FLAG = '--retry-lock=5m';

/** This many characters hold the summary, which is restic's last line. */
const KEPT_OUTPUT = 16_000;

const summary = z.object({
  snapshot_id: z.string(),
  total_bytes_processed: z.number(),
  data_added_packed: z.number(),
});

/** Throws if restic could not read a file, although restic keeps such a snapshot. */
export async function createResticSnapshot(
  host: ResticContext,
  { repository, run }: Pick<BackupStep, 'repository' | 'run'>,
  args: string[],
  {
    onProgress,
    isShared,
    ...options
  }: ResticOptions & { isShared?: boolean; onProgress?(doneBytes: number): void },
): Promise<{ snapshot: string; bytes: number; addedBytes: number }> {
  const tags = backupTags(run, isShared).map((tag) => `--tag=${tag}`);
  // Without --force restic would skip files by their times, which a write through mmap leaves as they are.
  const words = [
    'backup',
    '--json',
    '--quiet',
    '--force',
    RETRY_LOCK_FLAG,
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
export interface BackupSource extends Omit<BackupManifest['volumes'][number], 'snapshot' | 'path' | 'bytes'> {
  /** the path of the copy on this host */
  source: string;
  /** aborts if the copy is taken away */
  lost?: AbortSignal;
}

export interface VolumeBackupResult {
  volumes: BackupManifest['volumes'];
  pauseMs: number;
  addedBytes: number;
  /** the volumes that are gone from the host's disk */
  missing?: string[];
}

/** The copy of a bind mount lies beside its folder, so it may lie in another bind mount. */
const WITHOUT_COPIES = '--exclude=.*.shoal-snapshot';

export async function backUpSources(
  host: ResticContext,
  request: Pick<BackupStep, 'repository' | 'run'>,
  sources: readonly BackupSource[],
  options: BackupStepOptions,
): Promise<Omit<VolumeBackupResult, 'pauseMs'>> {
  const part: Omit<VolumeBackupResult, 'pauseMs'> = { volumes: [], addedBytes: 0 };
  for (const { source, lost = options.signal, ...volume } of sources) {
    const path = pathInRepository(volume.name);
    const upload = { backup: request.run.name, line: '' };
    const begunAt = performance.now();
    activeBackupUploads(host).add(upload);
    const { addedBytes, ...saved } = await createResticSnapshot(host, request, [WITHOUT_COPIES, path], {
      ...options,
      mounts: [{ source, target: path }],
      signal: AbortSignal.any([options.signal, lost]),
      onProgress(done) {
        upload.line = `saved ${formatBytes(done)} of ${volume.name}, ${formatByteRate(done, performance.now() - begunAt)}`;
      },
    }).finally(() => activeBackupUploads(host).delete(upload));
    part.volumes.push({ ...volume, ...saved, path });
    part.addedBytes += addedBytes;
  }
  return part;
}
