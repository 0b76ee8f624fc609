/**
 * Returns memory that Node would keep to the system. This is optional: it needs Linux with glibc.
 * `cli/base/process/agent-process.ts` has the settings that keep the heaps small.
 */
import { readFileSync } from 'node:fs';

const EVERY_MS = 20_000;
const MADV_DONTNEED = 4;

/** Call this when a member has started. The returned function stops the timers. */
export async function startMemoryTrimming(): Promise<() => void> {
  const libc = await openLibc().catch(() => null);
  if (!libc) return () => undefined;
  // glibc keeps freed blocks, such as the buffers of compilers and streams, until `malloc_trim` is called.
  const trimming = setInterval(() => libc.trim(0), EVERY_MS).unref();
  // Drop the pages of the Node binary: half are used only at startup. The kernel pages in again the pages
  // that are still needed.
  const dropping = setTimeout(() => {
    for (const { start, bytes } of libc.program) libc.advise(start, bytes, MADV_DONTNEED);
  }, EVERY_MS).unref();
  return () => {
    clearInterval(trimming);
    clearTimeout(dropping);
  };
}

async function openLibc() {
  const program = findCleanMappings(readFileSync('/proc/self/smaps', 'utf8'), process.execPath);
  const libc = (await import('koffi')).default.load(null);
  return {
    program,
    trim: libc.func('int malloc_trim(size_t)'),
    advise: libc.func('int madvise(uintptr_t, size_t, int)'),
  };
}

/**
 * Finds the read-only mappings of a file that are unchanged. A mapping with anonymous pages was changed by
 * the loader, and dropping its pages would undo that.
 */
export function findCleanMappings(smaps: string, file: string): { start: bigint; bytes: bigint }[] {
  return smaps.split(/^(?=[0-9a-f]+-)/m).flatMap((part) => {
    const [, from, to, path] = /^(\w+)-(\w+) r-.p \S+ \S+ \S+ +(.*)/.exec(part) ?? [];
    const isUnchanged = /^Anonymous: +0 kB/m.test(part) && /^Swap: +0 kB/m.test(part);
    if (path !== file || !isUnchanged) return [];
    return [{ start: BigInt(`0x${from}`), bytes: BigInt(`0x${to}`) - BigInt(`0x${from}`) }];
  });
}
