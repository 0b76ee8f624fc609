/**
 * Gives an archive to the reader of uploads, and checks with another tar library what Docker would get
 * (rule A12).
 */
import { deepStrictEqual } from 'node:assert';
import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { extract } from 'tar-stream';
import { sha256Digest } from '../../agent/features/images/checked-archive.ts';
import { loadUploadedImage } from '../../agent/features/images/uploads/rewrite.ts';
import { createDiskReserver, type MeasureDisks } from '../../agent/features/images/uploads/room.ts';
import { DEFAULT_TUNABLES } from '../../protocol/base/config.ts';
import { refused } from '../fuzz/surface.ts';
import { archiveOf, draftOf, OWN_LAYER, ROOM_BYTES } from './archives.ts';

export const smallDisk: MeasureDisks = async () => ({
  disks: [{ usedBytes: 78 * ROOM_BYTES, freeBytes: 22 * ROOM_BYTES }],
  tunables: DEFAULT_TUNABLES,
});

async function expectOneImage(name: string, archive: Buffer): Promise<void> {
  const files = new Map<string, Buffer>();
  const reader = extract().on('entry', async (header, content, next) => {
    files.set(header.name, await buffer(content));
    next();
  });
  await pipeline([archive], reader);
  const manifests = JSON.parse(String(files.get('manifest.json')));
  const [{ Config, Layers }] = manifests;
  deepStrictEqual(manifests, [{ Config, Layers, RepoTags: [name] }]);
  deepStrictEqual(new Set(files.keys()), new Set(['manifest.json', Config, ...Layers]));
  deepStrictEqual(sha256Digest(files.get(Config)!).slice(-64), name.slice(-64));
  const digests = Layers.map((path: string) => sha256Digest(files.get(path)!));
  deepStrictEqual(digests, JSON.parse(String(files.get(Config))).rootfs.diff_ids);
}

/** True: one whole image was loaded. False: nothing was, and one line says why. Throws otherwise. */
export async function isLoaded(
  name: string,
  pieces: Iterable<Uint8Array>,
  measure = smallDisk,
): Promise<boolean> {
  const loaded: Buffer[] = [];
  const receiver = {
    folder: tmpdir(),
    saveOwn: async () => Readable.from([archiveOf(draftOf(OWN_LAYER)).bytes]),
    load: async (archive: AsyncIterable<Uint8Array>) => void loaded.push(await buffer(archive)),
  };
  try {
    await loadUploadedImage(name, Readable.from(pieces), {
      ...receiver,
      withRoom: createDiskReserver(measure),
    });
  } catch (error) {
    deepStrictEqual(loaded, []);
    return refused(Object(error).message);
  }
  await expectOneImage(name, loaded[0]!);
  return true;
}
