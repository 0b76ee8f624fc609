/**
 * Rewrites an archive of `docker save` so that it can only load the image with a given id, under one name
 * (rule N20). Only plain data files pass, and the files that tell Docker what to load are written here.
 * Docker itself checks the layers against them.
 */
import { createHash } from 'node:crypto';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { familiarImageName, imageRegistry } from '../../../protocol/base/formats/image-name.ts';
import { tarSplitter } from '../../../protocol/base/formats/tar.ts';

const BLOCK = 512;
const DATA_FILE = /^(blobs\/sha256\/[0-9a-f]{64}|[0-9a-f]{64}\/layer\.tar)$/;
/** Limits the JSON files of an archive together, since they are kept in memory. */
const MAX_JSON_BYTES = 16 * 1024 * 1024;

/** Both methods return the bytes for the engine, or throw a one-line error. */
export interface ImageArchiveSanitizer {
  add(bytes: Uint8Array): Uint8Array[];
  end(): Uint8Array[];
}

export function imageArchiveSanitizer(image: string, id: string): ImageArchiveSanitizer {
  const split = tarSplitter();
  const documents = new Map<string, Buffer>();
  let jsonBytes = 0;
  let document: Buffer | undefined;
  let offset = 0;
  let isInFile = false;

  function keepJson(name: string, size: number, bytes: Uint8Array): void {
    if (offset === 0) {
      const isJson = '{['.includes(String.fromCharCode(bytes[0] ?? 0));
      document = isJson && jsonBytes + size <= MAX_JSON_BYTES ? Buffer.alloc(size) : undefined;
      if (document) documents.set(name, document);
      if (document) jsonBytes += BLOCK + size;
    }
    if (offset < size) document?.set(bytes.subarray(0, size - offset), offset);
  }

  return {
    add: (more) =>
      [...split(more)].flatMap(({ name, size, bytes, isHeader }) => {
        if (!isHeader) keepJson(name, size, bytes);
        offset = isHeader ? 0 : offset + bytes.length;
        isInFile = offset < size || offset % BLOCK !== 0;
        if (!DATA_FILE.test(name)) return [];
        return [isHeader ? tarHeader(name, size) : bytes];
      }),
    end() {
      if (isInFile) throw new Error('the image was truncated or damaged in transit');
      return [...manifestFiles(documents, image, id), Buffer.alloc(2 * BLOCK)];
    },
  };
}

export const sha256Digest = (bytes: Buffer): string =>
  `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
const parsed = (bytes: Buffer | undefined) => Object(tryOr(null, () => JSON.parse(String(bytes))));

/**
 * The id is the digest of the image's config in the classic store, and of its manifest or index in the
 * containerd store.
 */
function manifestFiles(documents: Map<string, Buffer>, image: string, id: string): Buffer[] {
  const byDigest = new Map([...documents.values()].map((bytes) => [sha256Digest(bytes), bytes]));
  const configsOf = ({ digest }: { digest: string }): string[] => {
    const { manifests, config } = parsed(byDigest.get(digest));
    return manifests?.flatMap(configsOf) ?? [config?.digest ?? digest];
  };
  const { Config, Layers } = Object(parsed(documents.get('manifest.json'))[0]);
  const config = documents.get(Config);
  const root = byDigest.get(id);
  if (!config || !root || !configsOf({ digest: id }).includes(sha256Digest(config)))
    throw new Error(`its copy does not match the id ${id} of the build`);
  // Docker before 25 saves a repeated layer as a link to the first one, and links do not pass.
  const digests: string[] = parsed(config).rootfs?.diff_ids ?? [];
  const layers = digests.map((digest) => String(Layers?.[digests.indexOf(digest)]));
  if (!layers.every((name) => DATA_FILE.test(name))) throw new Error('its copy does not list all layers');
  const manifest = { Config: 'config.json', RepoTags: [image], Layers: layers };
  const files = [tarFile('config.json', config), tarJsonFile('manifest.json', [manifest])];
  if (root.equals(config)) return files;
  const { mediaType } = parsed(root);
  const annotations = { 'io.containerd.image.name': fullName(familiarImageName(image)) };
  const index = { schemaVersion: 2, manifests: [{ mediaType, digest: id, size: root.length, annotations }] };
  return [
    ...files,
    tarJsonFile('index.json', index),
    tarJsonFile('oci-layout', { imageLayoutVersion: '1.0.0' }),
  ];
}

function fullName(image: string): string {
  if (imageRegistry(image) !== null) return image;
  return image.includes('/') ? `docker.io/${image}` : `docker.io/library/${image}`;
}

export const tarJsonFile = (name: string, value: unknown): Buffer =>
  tarFile(name, Buffer.from(JSON.stringify(value)));

export const tarFile = (name: string, content: Buffer): Buffer =>
  Buffer.concat(
    [tarHeader(name, content.length), content],
    BLOCK + Math.ceil(content.length / BLOCK) * BLOCK,
  );

/** Writes the tar header of a plain file. */
export function tarHeader(name: string, size: number): Buffer {
  const at = { mode: 100, size: 124, checksum: 148, type: 156, format: 257 };
  const octalSize = size.toString(8).padStart(12, '0');
  if (octalSize.length > 12) throw new Error('its copy has a layer of 64 GiB or more');
  const header = Buffer.alloc(BLOCK);
  header.write(name);
  header.write('0000644', at.mode);
  header.write(octalSize, at.size);
  header.fill(' ', at.checksum, at.type);
  header.write('0', at.type);
  header.write('ustar\x0000', at.format);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  header.write(checksum.toString(8).padStart(7, '0'), at.checksum);
  return header;
}
