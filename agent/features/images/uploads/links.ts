/**
 * Counts the room for hard links. An overlay file system copies a file of a lower layer before it links to
 * it.
 */
import { hash } from 'node:crypto';
import { readTarField, type TarField } from '../../../../protocol/base/formats/tar.ts';

const BLOCK = 512;
/** Limits the memory for one layer. A link to a later file counts as a copy. */
const MAX_PATHS = 500_000;

/** Takes the headers of a layer's next entry, and returns the bytes that Docker may copy for it. */
export type HardLinkCost = (headers: Uint8Array, size: number) => number;

function entryOf(headers: Uint8Array) {
  const field = (name: TarField): string => readTarField(headers.subarray(-BLOCK), name);
  const records = Buffer.from(headers.subarray(BLOCK, -BLOCK)).toString('latin1');
  const recorded = (pattern: RegExp) => [...records.matchAll(pattern)].at(-1)?.[1];
  return {
    type: field('type'),
    path: recorded(/\d path=(.+)/g) ?? [field('prefix'), field('name')].filter(Boolean).join('/'),
    target: recorded(/\d linkpath=(.+)/g) ?? field('link'),
  };
}

/**
 * Returns a function that starts an image's next layer. A link out of that layer counts as the largest file
 * below it.
 */
export function createHardLinkCounter(): () => HardLinkCost {
  const keyOf = (path: string): string => hash('sha256', path, 'base64');
  let largest = 0;
  return () => {
    const largestBelow = largest;
    const paths = new Set<string>();
    let hasLongName = false;
    return (headers, size) => {
      const { type, path, target } = entryOf(headers);
      const isCopy = type === '1' && (hasLongName || !paths.has(keyOf(target)));
      if (type === '0' && !hasLongName && paths.size < MAX_PATHS) paths.add(keyOf(path));
      hasLongName = type === 'L' || type === 'K';
      largest = Math.max(largest, size);
      return isCopy ? largestBelow : 0;
    };
  };
}
