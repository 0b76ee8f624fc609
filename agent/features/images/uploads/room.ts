/** Keeps uploads from making a disk tight, at which point other stacks would lose their old images (rules A12, N22). */
import type { Tunables } from '../../../../protocol/base/config.ts';
import type { DiskSpace } from '../../../../protocol/base/load.ts';
import { pressureOf } from '../../../../protocol/reconcile/images/removal.ts';
import type { Reserve } from './spool.ts';

export type Measure = () => Promise<{ disks: DiskSpace[]; tunables: Tunables }>;

/** Returns a function that runs an upload. Each upload counts the bytes of all that had not ended when it measured the disks. */
export function shareRoom(measure: Measure): (upload: (reserve: Reserve) => Promise<void>) => Promise<void> {
  let reserved = 0;
  let ended = 0;
  return async (upload) => {
    const measured = ended;
    const { disks, tunables } = await measure();
    let own = 0;
    const reserve: Reserve = (bytes) => {
      const more = reserved - measured + bytes;
      const after = disks.map(({ usedBytes, freeBytes }) => ({
        usedBytes: usedBytes + more,
        freeBytes: freeBytes - more,
      }));
      if (pressureOf(after, tunables) !== 'none')
        throw new Error(
          'the image would leave too little disk space on this host: ask an admin to free some, for example with `shoal image prune`',
        );
      reserved += bytes;
      own += bytes;
    };
    try {
      await upload(reserve);
    } finally {
      ended += own;
    }
  };
}
