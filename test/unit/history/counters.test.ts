/** Counters from cgroups of both versions and drivers, and the rates between two readings. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { ContainerCounters } from '../../../agent/drivers/engine/counters.ts';
import { readCgroupCounters, readThreadTimes } from '../../../agent/drivers/engine/docker/cgroup.ts';
import { busiestThreadMille, containerUsageFigures } from '../../../agent/features/history/measure.ts';

const ID = 'ab'.repeat(32);
const MAIN = { pid: 42, startedMs: 1, hasOwnNetwork: true };
const DEVICES = `Inter-|   Receive                                                |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
    lo:    9000      10    0    0    0     0          0         0     9000      10    0    0    0     0       0          0
  eth0:12345678900    10    0    0    0     0          0         0      200      10    0    0    0     0       0          0
  eth1:     100      10    0    0    0     0          0         0       30      10    0    0    0     0       0          0
`;
const READ = { startedMs: 1, cpuMs: 2_500, memoryBytes: 700, receivedBytes: 12_345_679_000, sentBytes: 230 };

function machine(files: Record<string, string>): string {
  const root = mkdtempSync(join(tmpdir(), 'shoal-cgroup-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries({ 'proc/42/net/dev': DEVICES, ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return root;
}

const v1 = (group: string) => ({
  'proc/42/cgroup': `5:memory:${group}\n3:cpu,cpuacct:${group}\n1:name=systemd:${group}\n0::${group}\n`,
  [`sys/fs/cgroup/cpuacct${group}/cpuacct.usage`]: '2500000000\n',
  [`sys/fs/cgroup/memory${group}/memory.usage_in_bytes`]: '1000\n',
  [`sys/fs/cgroup/memory${group}/memory.stat`]:
    'inactive_file 1\nactive_file 2\ntotal_cache 700\ntotal_shmem 400\ntotal_inactive_file 100\ntotal_active_file 200\n',
});
const v2 = (group: string, below = '') => ({
  'proc/42/cgroup': `0::${group}${below}\n`,
  [`sys/fs/cgroup${group}/cpu.stat`]: 'usage_usec 2500000\nuser_usec 1\n',
  [`sys/fs/cgroup${group}/memory.current`]: '1000\n',
  [`sys/fs/cgroup${group}/memory.stat`]: 'file 700\nshmem 400\ninactive_file 100\nactive_file 200\n',
});

it.each([`/docker/${ID}`, `/system.slice/docker-${ID}.scope`])('reads the cgroup %s', (group) => {
  for (const files of [v1(group), v2(group), v2(group, '/init.scope')])
    expect(readCgroupCounters(ID, MAIN, machine(files))).toEqual(READ);
});

it("never reads another process's figures, nor the host's traffic", () => {
  expect(readCgroupCounters(ID, MAIN, machine(v2('/user.slice')))).toBeNull();
  expect(readCgroupCounters(ID, MAIN, machine(v2(`/../docker-${ID}.scope`)))).toBeNull();
  const root = machine({ ...v2(`/${ID}`), [`sys/fs/cgroup/${ID}/memory.current`]: '' });
  const unknown = { memoryBytes: null, receivedBytes: null, sentBytes: null };
  expect(readCgroupCounters(ID, { ...MAIN, hasOwnNetwork: false }, root)).toEqual({ ...READ, ...unknown });
});

it('gives a rate only where the start of the counter is known', () => {
  const at = (startedMs: number, count: number): ContainerCounters => ({
    startedMs,
    cpuMs: count,
    memoryBytes: 5,
    receivedBytes: count,
    sentBytes: null,
  });
  const rates = (before: ContainerCounters | undefined, now: ContainerCounters) =>
    containerUsageFigures(before, now, 10_000, 100_000);
  expect(rates(at(0, 1_000), at(0, 6_000))).toEqual([500, 5, 500, null]);
  expect(rates(undefined, at(95_000, 2_000))).toEqual([200, 5, 200, null]);
  expect(rates(at(0, 1_000), at(95_000, 2_000))).toEqual([200, 5, 200, null]);
  for (const before of [undefined, at(0, 7_000)])
    expect(rates(before, at(0, 6_000))).toEqual([null, 5, null, null]);
});

it('the busiest thread of a container is found in its cgroup', () => {
  const stat = (ticks: number) => `7 (a b) c) R 1 1 1 0 -1 0 0 0 0 0 ${ticks} 50 0 0`;
  const read = (ticks: number) => {
    const root = machine({
      [`proc/${MAIN.pid}/cgroup`]: `0::/docker/${ID}\n`,
      [`sys/fs/cgroup/docker/${ID}/cgroup.threads`]: '7\n8\n9\n',
      'proc/7/task/7/stat': stat(ticks),
      'proc/8/task/8/stat': stat(9_000),
    });
    return { ...READ, threadMs: readThreadTimes(ID, MAIN, root) };
  };
  expect(busiestThreadMille(read(100), read(1_050), 10_000)).toBe(950);
});
