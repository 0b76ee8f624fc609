/** Writes a size for people. */

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export const formatBytes = (count: number): string => {
  const power = count < 1 ? 0 : Math.min(UNITS.length - 1, Math.floor(Math.log2(count) / 10));
  const amount = count / 1024 ** power;
  return `${amount < 10 && power > 0 ? amount.toFixed(1) : Math.round(amount)} ${UNITS[power]}`;
};

/**
 * Writes the average rate of a transfer. It counts at least a second, since the first bytes only fill
 * buffers.
 */
export const formatByteRate = (count: number, ms: number): string =>
  `${formatBytes(count / Math.max(1, ms / 1_000))}/s`;
