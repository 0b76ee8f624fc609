/**
 * Removes the layers that the receiver has from an archive of `docker save`. `docker load` opens the file of
 * a layer only if the engine lacks that layer on the same parents.
 */
import { readTarText, tarSplitter } from './tar.ts';

/** The most chain keys that a receiver offers. */
export const MAX_LAYER_CHAINS = 2_000;

/**
 * Returns one key for each layer, which also stands for all layers below it. A collision of two keys only
 * costs a second transfer.
 */
export function layerChainKeys(layers: readonly string[]): string[] {
  let key = 0n;
  return layers.map((digest) => {
    const start = /:([0-9a-f]{16})/.exec(digest)?.[1] ?? '0';
    key = BigInt.asUintN(64, key * 0x100000001b3n + BigInt(`0x${start}`));
    return key.toString(16);
  });
}

/** Returns how many layers of an image the receiver has, counted from the bottom. */
export const countSharedLayers = (layers: readonly string[], chains: readonly string[]): number =>
  layerChainKeys(layers).findLastIndex((key) => chains.includes(key)) + 1;

/** Reads the table of contents of an archive as it streams through. */
interface ArchiveIndex {
  add(bytes: Uint8Array): void;
  /** the files of the layers from the bottom up, as the manifest lists them */
  layerFiles(): string[];
  /** the digest of the image's configuration, which is in the name of its file */
  configDigest(): string | undefined;
  has(file: string): boolean;
}

const MAX_MANIFEST_BYTES = 1024 * 1024;

export function createArchiveIndex(): ArchiveIndex {
  const split = tarSplitter();
  const files = new Set<string>();
  let manifest = '';
  return {
    add(more) {
      for (const { name, size, bytes, isHeader } of split(more)) {
        files.add(name);
        if (name === 'manifest.json' && !isHeader && size <= MAX_MANIFEST_BYTES)
          manifest += readTarText(bytes);
      }
    },
    layerFiles: () => JSON.parse(manifest || '[]')?.[0]?.Layers ?? [],
    configDigest() {
      const digits = /[0-9a-f]{64}/.exec(JSON.parse(manifest || '[]')?.[0]?.Config)?.[0];
      return digits && `sha256:${digits}`;
    },
    has: (file) => files.has(file),
  };
}

/** A smaller file is always sent: finding out whether it is a layer takes longer than sending it. */
const SMALL_BYTES = 64 * 1024;

/**
 * Returns a filter that yields an archive without the lowest `shared` of `layers`. Docker 25 and later name
 * the file of a layer by its digest. Older versions and the containerd image store use names that only the
 * manifest at the archive's end explains. Then the filter yields `ArchiveIndex` once, and the caller must add
 * a second `docker save` to it before it continues.
 */
export function sharedLayerFilter(
  layers: readonly string[],
  shared: number,
): (bytes: Uint8Array) => Iterable<Uint8Array | ArchiveIndex> {
  if (shared === 0) return (bytes) => [bytes];
  const split = tarSplitter();
  const byDigest = layers.map((digest) => `blobs/${digest.replace(':', '/')}`);
  let listed: string[] | undefined;
  let isLeftOut = false;
  function* isShared(name: string): Generator<ArchiveIndex, boolean> {
    if (!listed && !byDigest.includes(name)) {
      const contents = createArchiveIndex();
      yield contents;
      listed = contents.layerFiles();
    }
    const digest = layers[(listed ?? byDigest).indexOf(name)];
    // Equal layers have one file, which a higher layer may still need.
    return digest !== undefined && layers.lastIndexOf(digest) < shared;
  }
  return function* (more) {
    for (const { name, size, bytes, isHeader } of split(more)) {
      if (isHeader) isLeftOut = size >= SMALL_BYTES && (yield* isShared(name));
      if (!isLeftOut) yield bytes;
    }
  };
}
