/**
 * Reads the counters of a container from its cgroup and /proc, with cgroup v1 or v2 and either cgroup driver.
 */
import { type ContainerCounters, readDeviceTraffic, readKernelFile, sumTraffic } from '../counters.ts';
import type { MainProcess } from './main-process.ts';

const numberIn = (text: string, pattern = /^(\d+)/): number | null => {
  const digits = pattern.exec(text)?.[1];
  return digits === undefined ? null : Number(digits);
};

/**
 * Null if the process is not in the container's cgroup, or if that cannot be read. The container has then
 * ended, or the agent sees another machine or namespace than the engine. `root` is the folder with `proc` and
 * `sys`.
 */
export function readCgroupCounters(id: string, main: MainProcess, root = ''): ContainerCounters | null {
  const groups = parseCgroupPaths(id, readKernelFile(`${root}/proc/${main.pid}/cgroup`));
  const read = (controller: string, file: string): string => {
    const group = groups.get(controller);
    return group === undefined ? '' : readKernelFile(`${root}/sys/fs/cgroup/${controller}${group}/${file}`);
  };
  const isV1 = groups.has('cpuacct');
  const cpu = isV1
    ? numberIn(read('cpuacct', 'cpuacct.usage'))
    : numberIn(read('', 'cpu.stat'), /^usage_usec (\d+)/m);
  if (cpu === null) return null;
  const used = numberIn(isV1 ? read('memory', 'memory.usage_in_bytes') : read('', 'memory.current'));
  const stat = read(isV1 ? 'memory' : '', 'memory.stat');
  const cache = reclaimableCache((key) => numberIn(stat, new RegExp(`^${key} (\\d+)`, 'm')));
  return {
    startedMs: main.startedMs,
    cpuMs: cpu / (isV1 ? 1e6 : 1e3),
    memoryBytes: used === null || stat === '' ? null : Math.max(0, used - cache),
    ...sumTraffic(
      main.hasOwnNetwork ? [...readDeviceTraffic(`${root}/proc/${main.pid}/net/dev`).values()] : [],
    ),
  };
}

/** /proc counts CPU time in hundredths of a second. */
const TICK_MS = 10;
const MAX_THREADS = 1_000;

/** Returns the CPU time of each thread in the container's cgroup, by the thread's id. */
export function readThreadTimes(id: string, { pid }: MainProcess, root = ''): Map<string, number> {
  const groups = parseCgroupPaths(id, readKernelFile(`${root}/proc/${pid}/cgroup`));
  const [controller, file] = groups.has('cpuacct') ? ['cpuacct', 'tasks'] : ['', 'cgroup.threads'];
  const group = groups.get(controller);
  const listed = group && readKernelFile(`${root}/sys/fs/cgroup/${controller}${group}/${file}`);
  const times = new Map<string, number>();
  for (const thread of listed?.match(/\d+/g)?.slice(0, MAX_THREADS) ?? []) {
    const stat = readKernelFile(`${root}/proc/${thread}/task/${thread}/stat`);
    // The fields follow the program's name, which may have spaces and brackets.
    const [user, system] = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 13);
    if (system !== undefined) times.set(thread, (Number(user) + Number(system)) * TICK_MS);
  }
  return times;
}

/**
 * Returns the page cache that the kernel can drop, from the figures of `memory.stat`. A file that was read
 * twice is on the active list. Shared memory, tmpfs and locked pages are on neither list. In cgroup v1, only
 * the totals include the groups further down.
 */
export function reclaimableCache(stat: (key: string) => number | null): number {
  const bytesOn = (list: string): number => stat(`total_${list}`) || stat(list) || 0;
  return bytesOn('active_file') + bytesOn('inactive_file');
}

/**
 * The container's group for each controller; that of v2 is ''. The drivers name it `ID` or `docker-ID.scope`.
 */
export function parseCgroupPaths(id: string, lines: string): Map<string, string> {
  const groups = new Map<string, string>();
  for (const [, controllers = '', path = ''] of lines.matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    const at = path.indexOf(id);
    // A path with `..` lies outside the agent's cgroup namespace.
    if (at < 0 || path.startsWith('/..')) continue;
    // A container with systemd moves its main process to a group further down.
    const end = path.indexOf('/', at);
    for (const controller of controllers.split(','))
      groups.set(controller, end < 0 ? path : path.slice(0, end));
  }
  return groups;
}
