/**
 * Makes a new archive from a deployer's (rule A12). It has one name, the configuration with the digest in
 * that name, and every layer of that configuration. So Docker takes no layer from another image unless the
 * deployer has the same bytes.
 */
import { buffer } from 'node:stream/consumers';
import { z } from 'zod';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { parseUploadName } from '../../../../protocol/base/formats/upload-name.ts';
import { sha256Digest, tarFile, tarHeader, tarJsonFile } from '../checked-archive.ts';
import { decompressLayer, measureLayer } from './layer.ts';
import { createHardLinkCounter } from './links.ts';
import type { ReserveBytes, WithDiskRoom } from './room.ts';
import { type ByteStream, checkUploadSize, openUploadSpool, type SpooledFile } from './spool.ts';

const BLOCK = 512;
const MAX_JSON_MIB = 4;
const MAX_LAYERS = 128;
/** By default, ext4 has one inode for this many bytes. So small files use up the inodes before the space. */
const INODE_BYTES = 16 * 1024;

export interface UploadReceiver {
  /** for temporary files */
  folder: string;
  withRoom: WithDiskRoom;
  /** Saves an earlier upload of the stack that has all these layers. Null if there is none. */
  saveOwn(layers: string[]): Promise<ByteStream | null>;
  load(archive: ByteStream): Promise<void>;
}

interface Image {
  config: Buffer;
  /** the digests of its layers as plain tars, from the bottom up */
  layers: string[];
  /** the files that the archive gives for these digests */
  files: Map<string, SpooledFile>;
}

const manifestShape = z.tuple([z.object({ Config: z.string(), Layers: z.array(z.string()).nullable() })]);
const digests = z.array(z.string().regex(/^sha256:[0-9a-f]{64}$/)).max(MAX_LAYERS);
/**
 * Docker reads keys in any case, so another spelling of a key could give it other layers than the checked
 * ones.
 */
const configShape = z
  .looseObject({ rootfs: z.strictObject({ type: z.literal('layers'), diff_ids: digests }) })
  .refine((config) => Object.keys(config).filter((key) => key.toUpperCase() === 'ROOTFS').length === 1);

async function readJson<T>(file: SpooledFile | undefined, shape: z.ZodType<T>, what: string) {
  const fault = (why: string) =>
    new Error(`the archive's ${what} ${why}: send one image from \`docker save\``);
  if (!file) throw fault('is missing');
  if (file.size > MAX_JSON_MIB * 2 ** 20) throw fault(`is larger than ${MAX_JSON_MIB} MiB`);
  const bytes = await buffer(file.read());
  const { data } = shape.safeParse(tryOr(null, () => JSON.parse(String(bytes))));
  if (!data) throw fault(`does not describe one image of at most ${MAX_LAYERS} layers`);
  return { bytes, data };
}

async function imageIn(archive: Map<string, SpooledFile>): Promise<Image> {
  const manifest = await readJson(archive.get('manifest.json'), manifestShape, 'manifest');
  const [{ Config, Layers }] = manifest.data;
  const config = await readJson(archive.get(Config), configShape, 'configuration');
  const layers = config.data.rootfs.diff_ids;
  const files: Image['files'] = new Map();
  for (const [at, digest] of layers.entries()) {
    const file = archive.get(Layers?.[at] ?? '');
    if (file) files.set(digest, file);
  }
  return { config: config.bytes, layers, files };
}

/** Returns the layers as plain tars, by their digests. */
async function checkLayers({ layers, files }: Image, reserve: ReserveBytes): Promise<Image['files']> {
  const checked: Image['files'] = new Map();
  const nextLayer = createHardLinkCounter();
  const total = { tarBytes: 0, diskBytes: 0, entries: 0 };
  // Docker has the tar and its files on disk at the same time.
  const needed = (): number => Math.max(total.tarBytes + total.diskBytes, total.entries * INODE_BYTES);
  // A layer that is listed twice is unpacked twice, so it counts twice.
  for (const digest of layers) {
    const file = files.get(digest);
    if (!file) throw new Error(`the archive lacks the layer ${digest}: send the whole image`);
    const found = await measureLayer(file, nextLayer(), (tarBytes, { diskBytes, entries }) => {
      const before = needed();
      total.tarBytes += tarBytes;
      total.diskBytes += diskBytes;
      total.entries += entries;
      checkUploadSize(total.diskBytes);
      reserve(needed() - before);
    });
    if (found.digest !== digest)
      throw new Error(`the layer ${digest} does not match its digest: build the image again`);
    checked.set(digest, { size: found.size, read: () => decompressLayer(file) });
  }
  return checked;
}

async function* archiveOf(name: string, { config, layers, files }: Image): ByteStream {
  const pathOf = (digest: string): string => `blobs/${digest.replace(':', '/')}`;
  for (const [digest, { size, read }] of files) {
    yield tarHeader(pathOf(digest), size);
    yield* read();
    if (size % BLOCK > 0) yield Buffer.alloc(BLOCK - (size % BLOCK));
  }
  yield tarFile('config.json', config);
  yield tarJsonFile('manifest.json', [
    { Config: 'config.json', RepoTags: [name], Layers: layers.map(pathOf) },
  ]);
  yield Buffer.alloc(2 * BLOCK);
}

/** Loads nothing until all is checked. Rejects with a one-line error. */
export async function loadUploadedImage(
  name: string,
  sent: ByteStream,
  receiver: UploadReceiver,
): Promise<void> {
  const spool = await openUploadSpool(receiver.folder, receiver.withRoom);
  try {
    const image = await imageIn(await spool.add(sent));
    if (sha256Digest(image.config) !== parseUploadName(name)?.id)
      throw new Error("the image's configuration does not have the digest in its name: deploy again");
    const omitted = image.layers.filter((digest) => !image.files.has(digest));
    const own = omitted.length > 0 && (await receiver.saveOwn(omitted));
    if (own) {
      const earlier = await imageIn(await spool.add(own));
      image.files = new Map([...earlier.files, ...image.files]);
    }
    await receiver.withRoom(async (reserve) => {
      const files = await checkLayers(image, reserve);
      await receiver.load(archiveOf(name, { ...image, files }));
    });
  } finally {
    await spool.close();
  }
}
