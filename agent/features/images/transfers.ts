/** Counts the bytes of the images that are on their way to this host. */

import type { ImageTransferProgress, OnImageProgress } from '../../drivers/engine/docker/pull.ts';
import type { ImageManager } from './open.ts';

export interface ImageTransfers {
  /** Runs `bring`, and keeps its counts until it ends. */
  track(image: string, bring: (count: OnImageProgress) => Promise<void>): Promise<void>;
  /**
   * Returns the last count in words, and how often the count has changed. Undefined before the first byte.
   */
  transferOf(image: string): { text: string; moves: number } | undefined;
}

/** Lets `watch` count each pull. */
export function withTransferProgress(images: ImageManager): ImageManager & ImageTransfers {
  const transfers = createTransfers();
  return {
    ...images,
    ...transfers,
    watch: (image, origin, bring) => images.watch(image, origin, () => transfers.track(image, bring)),
  };
}

const mebibytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(1);

function transferText({ bytes, totalBytes, from, isUnpacking }: ImageTransferProgress): string {
  const amount = `${mebibytes(bytes)}${totalBytes ? ` of ${mebibytes(totalBytes)}` : ''} MiB`;
  return `${amount}${from ? ` from ${from}` : ''}${isUnpacking ? ', unpacks' : ''}`;
}

function createTransfers(): ImageTransfers {
  const open = new Set<{ image: string; last?: ImageTransferProgress; moves: number }>();
  return {
    async track(image, bring) {
      const entry: Parameters<typeof open.add>[0] = { image, moves: 0 };
      open.add(entry);
      await bring((transfer) => {
        entry.last = transfer;
        entry.moves += 1;
      }).finally(() => open.delete(entry));
    },
    transferOf(image) {
      const entry = [...open].find((one) => one.image === image && one.last);
      return entry?.last && { text: transferText(entry.last), moves: entry.moves };
    },
  };
}
