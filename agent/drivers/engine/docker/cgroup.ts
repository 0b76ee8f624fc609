/** Reads the counters of a container from its cgroup and /proc, with cgroup v1 or v2 and either cgroup driver. */
import { type Counters, readKernelFile, readTraffic, totalOf } from '../counters.ts';
import type { MainProcess } from './main-process.ts';

const numberIn = (text: string, pattern = /^(\d+)/): number | null => {
  const digits = pattern.exec(text)?.[1];
  return digits === undefined ? null : Number(digits);
};

/**
 * Null if the process is not in the container's cgroup, or if that cannot be read. The container has then ended, or the agent sees
 * another machine or namespace than the engine. `root` is the folder with `proc` and `sys`.
 */
export function readCgroup(id: string, main: MainProcess, root = ''): Counters | null {
  const groups = groupsOf(id, readKernelFile(`${root}/proc/${main.pid}/cgroup`));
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
  // Like `docker stats`, leave out the page cache that can be dropped.
  const cache = isV1
    ? numberIn(read('memory', 'memory.stat'), /^total_inactive_file (\d+)/m)
    : numberIn(read('', 'memory.stat'), /^inactive_file (\d+)/m);
  return {
    startedMs: main.startedMs,
    cpuMs: cpu / (isV1 ? 1e6 : 1e3),
    memoryBytes: used === null || cache === null ? null : Math.max(0, used - cache),
    ...totalOf(main.hasOwnNetwork ? [...readTraffic(`${root}/proc/${main.pid}/net/dev`).values()] : []),
  };
}

/** The container's group for each controller; that of v2 is ''. The drivers name it `ID` or `docker-ID.scope`. */
export function groupsOf(id: string, lines: string): Map<string, string> {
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
