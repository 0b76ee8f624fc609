/** Saves the images of a backup, unless the repository has them (rule G3). */
import { hash } from 'node:crypto';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import { inspectImage } from '../../drivers/engine/docker/image.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';
import { fetchImageFromMesh } from '../../features/images/fetch.ts';
import type { BackupManifest, ResticSnapshot } from './layout.ts';
import { activeBackupUploads } from './progress.ts';
import type { BackupContext, BackupStepOf, BackupStepOptions } from './request.ts';
import { createResticSnapshot } from './snapshot.ts';

type Request = BackupStepOf<'finish'>;

interface Archive {
  names: string[];
  /** the same for equal names and contents */
  path: string;
}

/**
 * Gives each image an archive. The names of a built image share one. Any other name may mean a different
 * image on another host, which a restore must not replace.
 */
async function archivesOf(member: BackupContext, { images, built = [] }: Request): Promise<Archive[]> {
  const found: { name: string; key: string }[] = [];
  for (const name of images.toSorted()) {
    if (!(await member.engine.hasImage(name))) await fetchImageFromMesh(member, name, () => undefined);
    const image = member.docker && (await inspectImage(member.docker, name, ENGINE_TIMING.callMs));
    if (!image) throw new Error(`the image ${name} was removed during the backup`);
    found.push({ name, key: built.includes(name) ? image.Id : `${image.Id} ${name}` });
  }
  return [...Map.groupBy(found, ({ key }) => key)].map(([key, same]) => {
    const names = same.map(({ name }) => name);
    return { names, path: `/image-${hash('sha256', [key, ...names].join(' ')).slice(0, 32)}.tar` };
  });
}

async function saveArchive(
  member: BackupContext,
  request: Request,
  { names, path }: Archive,
  options: BackupStepOptions,
) {
  const over = new AbortController();
  const upload = { backup: request.run.name, line: `exporting the image ${names[0]}` };
  activeBackupUploads(member).add(upload);
  try {
    return await createResticSnapshot(member, request, ['--stdin', `--stdin-filename=${path}`], {
      ...options,
      isShared: true,
      input: await member.engine.saveImage(names, over.signal),
      onProgress(done) {
        upload.line = `saved ${formatBytes(done)} of the image ${names[0]}`;
      },
    });
  } finally {
    activeBackupUploads(member).delete(upload);
    over.abort();
  }
}

/**
 * Only the archives of the newest backup are used again. A manifest proves that they are whole, and no other
 * host deletes the newest one meanwhile. `found`: the snapshots in the repository, the oldest first.
 */
export async function saveImages(
  member: BackupContext,
  request: Request,
  found: readonly ResticSnapshot[],
  options: BackupStepOptions,
) {
  const { name, kind, mesh } = request.run;
  const newest = found.findLast(
    (one) => one.isManifest && one.name === name && one.kind === kind && one.mesh === mesh,
  );
  const held = found.filter(({ id }) => newest?.images?.includes(id));
  const saved = { images: [] as BackupManifest['images'], bytes: 0, addedBytes: 0 };
  for (const archive of await archivesOf(member, request)) {
    const { names, path } = archive;
    const same = held.find(({ paths }) => paths.includes(path));
    const made = same
      ? { snapshot: same.id, bytes: 0, addedBytes: 0 }
      : await saveArchive(member, request, archive, options);
    saved.images.push(...names.map((image) => ({ image, snapshot: made.snapshot, path })));
    saved.bytes += made.bytes;
    saved.addedBytes += made.addedBytes;
  }
  return saved;
}
