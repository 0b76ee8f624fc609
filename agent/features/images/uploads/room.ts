/**
 * Keeps uploads from causing disk pressure, at which other stacks would lose their old images (rules A12,
 * N22).
 */
import type { Tunables } from '../../../../protocol/base/config.ts';
import type { DiskSpace } from '../../../../protocol/base/load.ts';
import { diskPressureOf } from '../../../../protocol/reconcile/images/removal.ts';

/** Announces bytes that will be written to the disk. Throws a one-line error if there is no room for them. */
export type ReserveBytes = (bytes: number) => void;
/**
 * Measures the disks and runs one step of an upload. A step must not wait for the sender, or the measurement
 * would grow old.
 */
export type WithDiskRoom = <T>(step: (reserve: ReserveBytes) => Promise<T>) => Promise<T>;
export type MeasureDisks = () => Promise<{ disks: DiskSpace[]; tunables: Tunables }>;

/** Each step also counts the bytes reserved by all steps that had not ended when it measured the disks. */
export function createDiskReserver(measure: MeasureDisks): WithDiskRoom {
  let reserved = 0;
  let ended = 0;
  return async (step) => {
    const measured = ended;
    const { disks, tunables } = await measure();
    let own = 0;
    const reserve: ReserveBytes = (bytes) => {
      const more = reserved - measured + bytes;
      const after = disks.map(({ usedBytes, freeBytes }) => ({
        usedBytes: usedBytes + more,
        freeBytes: freeBytes - more,
      }));
      if (diskPressureOf(after, tunables) !== 'none')
        throw new Error(
          'the image would leave too little disk space on this host: ask an admin to free some, for example with `shoal image prune`',
        );
      reserved += bytes;
      own += bytes;
    };
    try {
      return await step(reserve);
    } finally {
      ended += own;
    }
  };
}
