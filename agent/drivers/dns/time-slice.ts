/** Numbers of the system calls sched_setattr and sched_getattr. */
const CALLS: Readonly<Record<string, readonly [set: number, get: number]>> = {
  x64: [314, 315],
  arm64: [274, 275],
};
/** Size of struct sched_attr in its first version, and the position of the slice in it. */
const ATTRIBUTES_BYTES = 48;
const SLICE_AT = 24;
/** the shortest slice that Linux accepts */
const SLICE_NS = 100_000n;

/**
 * Shortens this thread's time slice, so that Linux 6.12 and later runs it sooner; its share of the CPU stays
 * the same. Returns the present slice, or undefined if it cannot be read.
 */
export async function shortenTimeSlice(): Promise<bigint | undefined> {
  const [set, get] = (process.platform === 'linux' && CALLS[process.arch]) || [];
  if (set === undefined || get === undefined) return undefined;
  const { default: koffi } = await import('koffi');
  const syscall = koffi.load(null).func('long syscall(long, int, uint8_t *, unsigned int, unsigned int)');
  const attributes = Buffer.alloc(ATTRIBUTES_BYTES);
  const read = (): boolean => syscall(get, 0, attributes, attributes.length, 0) === 0;
  if (!read()) return undefined;
  attributes.writeBigUInt64LE(SLICE_NS, SLICE_AT);
  syscall(set, 0, attributes, 0, 0);
  return read() ? attributes.readBigUInt64LE(SLICE_AT) : undefined;
}
