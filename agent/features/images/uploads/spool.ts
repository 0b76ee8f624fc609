/** Keeps archives on disk while they are checked, since `docker save` writes its table of contents last. */
import { randomUUID } from 'node:crypto';
import { open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { tarSplitter } from '../../../../protocol/base/formats/tar.ts';
import type { WithDiskRoom } from './room.ts';

/** Limits an archive, and also its image when unpacked. */
export const MAX_UPLOAD_GIB = 32;
const MAX_FILES = 2_000;
const PIECE_BYTES = 256 * 1024;

export type ByteStream = AsyncIterable<Uint8Array>;

export interface SpooledFile {
  size: number;
  read(): ByteStream;
}

export interface UploadSpool {
  /** Returns the files with content by their names. A name is only a key, and never becomes a path. */
  add(archive: ByteStream): Promise<Map<string, SpooledFile>>;
  close(): Promise<void>;
}

export function checkUploadSize(bytes: number): void {
  if (bytes > MAX_UPLOAD_GIB * 2 ** 30)
    throw new Error(`the image is larger than ${MAX_UPLOAD_GIB} GiB: push it to a registry instead`);
}

export async function openUploadSpool(folder: string, withRoom: WithDiskRoom): Promise<UploadSpool> {
  const path = join(folder, `upload-${randomUUID()}`);
  const file = await open(path, 'ax+', 0o600);
  // A file without a name does not outlive a crash.
  await unlink(path);
  let length = 0;

  async function* read(start: number, size: number): ByteStream {
    for (let at = 0; at < size; at += PIECE_BYTES) {
      const piece = Buffer.alloc(Math.min(PIECE_BYTES, size - at));
      await file.read(piece, 0, piece.length, start + at);
      yield piece;
    }
  }

  async function add(archive: ByteStream): Promise<Map<string, SpooledFile>> {
    const split = tarSplitter();
    const files = new Map<string, SpooledFile>();
    const first = length;
    let end = length;
    let count = 0;
    for await (const more of archive) {
      // A file that cannot fit is refused at its header.
      let announced = 0;
      for (const { name, size, bytes, isHeader } of split(more)) {
        length += bytes.length;
        if (!isHeader) continue;
        count += 1;
        if (count > MAX_FILES)
          throw new Error(
            `the archive has more than ${MAX_FILES} files: send one image from \`docker save\``,
          );
        const start = length;
        end = start + size;
        checkUploadSize(end - first);
        announced += size;
        if (size > 0) files.set(name, { size, read: () => read(start, size) });
      }
      await withRoom(async (reserve) => {
        reserve(Math.max(more.length, announced));
        await file.appendFile(more);
      });
    }
    if (length < end || length !== (await file.stat()).size)
      throw new Error('the image was truncated or damaged in transit');
    return files;
  }

  return { add, close: () => file.close() };
}
