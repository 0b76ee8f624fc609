/** Measures the load of containers. A container is its process group, and /proc is read twice. */
import { readdir, readFile } from 'node:fs/promises';
import { delay } from '../../../base/waiting.ts';
import type { ContainerUsage } from '../contract.ts';
import { type ContainerCounters, readKernelFile } from '../counters.ts';
import type { ProcessTable } from './host.ts';

const WINDOW_MS = 500;
/** One tick of /proc/PID/stat, on every Linux that Node runs on. */
const TICK_MS = 10;

interface GroupUse {
  ticks: number;
  /** ticks of the children that have ended */
  endedTicks: number;
  pages: number;
}

/** Empty if there is no /proc. */
export async function processEngineUsage(host: ProcessTable): Promise<ContainerUsage[]> {
  const running = [...host.containers.values()].filter(({ stored }) => stored.exitCode === undefined);
  if (running.length === 0) return [];
  const before = await groups();
  const from = performance.now();
  await delay(WINDOW_MS);
  const after = await groups();
  const tookMs = performance.now() - from;
  const bytesOfPage = await readMemoryPageSize();
  return running.flatMap(({ stored: { name, pid = 0 } }) => {
    const now = after.get(pid);
    if (!now) return [];
    const busyMs = Math.max(0, now.ticks - (before.get(pid)?.ticks ?? now.ticks)) * TICK_MS;
    return [
      {
        container: name,
        cpuMille: Math.round((busyMs / tookMs) * 1000),
        memoryBytes: now.pages * bytesOfPage,
      },
    ];
  });
}

/** The processes share the host's network, so their traffic is unknown. */
export async function processEngineCounters(
  host: ProcessTable,
  containers: readonly { id: string; name: string }[],
): Promise<Map<string, ContainerCounters>> {
  const found = new Map<string, ContainerCounters>();
  if (containers.length === 0) return found;
  const [all, bytesOfPage] = [await groups(), await readMemoryPageSize()];
  for (const { id, name } of containers) {
    const stored = host.containers.get(name)?.stored;
    const use = all.get(stored?.pid ?? 0);
    if (!stored || !use) continue;
    found.set(id, {
      startedMs: stored.startedMs,
      cpuMs: (use.ticks + use.endedTicks) * TICK_MS,
      memoryBytes: use.pages * bytesOfPage,
      receivedBytes: null,
      sentBytes: null,
    });
  }
  return found;
}

async function groups(): Promise<Map<number, GroupUse>> {
  const found = new Map<number, GroupUse>();
  const names = await readdir('/proc').catch(() => []);
  for (const pid of names.filter((name) => /^\d+$/.test(name))) {
    const stat = readKernelFile(`/proc/${pid}/stat`);
    // The name may contain blanks and brackets, so count the fields from its end.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [group, user, system, pages] = [fields[2], fields[11], fields[12], fields[21]].map(Number);
    if (!group || user === undefined || system === undefined || pages === undefined) continue;
    const held = found.get(group) ?? { ticks: 0, endedTicks: 0, pages: 0 };
    const endedTicks = held.endedTicks + Number(fields[13]) + Number(fields[14]);
    found.set(group, { ticks: held.ticks + user + system, endedTicks, pages: held.pages + pages });
  }
  return found;
}

/** The page size to assume if the kernel does not report it. Some kernels for arm64 use 16 or 64 KiB. */
const USUAL = 4_096;
/** size of an entry in the auxiliary vector: a key and a value of 64 bits each */
const PAIR_BYTES = 16;
const PAGE_SIZE_KEY = 6n;

let known: number | undefined;

export async function readMemoryPageSize(): Promise<number> {
  known ??= parseMemoryPageSize(await readFile('/proc/self/auxv').catch(() => Buffer.alloc(0)));
  return known;
}

export function parseMemoryPageSize(notes: Buffer): number {
  for (let at = 0; at + PAIR_BYTES <= notes.length; at += PAIR_BYTES)
    if (notes.readBigUInt64LE(at) === PAGE_SIZE_KEY) return Number(notes.readBigUInt64LE(at + 8));
  return USUAL;
}
