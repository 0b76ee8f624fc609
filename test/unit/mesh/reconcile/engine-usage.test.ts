import { describe, expect, it } from 'vitest';
import { usageFromStats } from '../../../../agent/drivers/engine/docker/usage.ts';

const MIB = 1024 * 1024;

describe("the use of a container, from a Docker engine's figures,", () => {
  const stats = {
    cpu_stats: { cpu_usage: { total_usage: 5_000 }, system_cpu_usage: 20_000, online_cpus: 2 },
    precpu_stats: { cpu_usage: { total_usage: 3_000 }, system_cpu_usage: 12_000 },
    memory_stats: { usage: 30 * MIB, stats: { inactive_file: 10 * MIB } },
  };

  it('has CPU in thousandths of one core, and memory without the cache that can be dropped', () => {
    expect(usageFromStats(stats)).toEqual({ cpuMille: 500, memoryBytes: 20 * MIB });
  });

  it('leaves out the cache with control groups of version 1 too', () => {
    const old = { ...stats, memory_stats: { usage: 30 * MIB, stats: { total_inactive_file: 5 * MIB } } };
    expect(usageFromStats(old).memoryBytes).toBe(25 * MIB);
  });

  it('is zero for a container that has just ended', () => {
    expect(usageFromStats({ cpu_stats: {}, memory_stats: {} })).toEqual({ cpuMille: 0, memoryBytes: 0 });
  });
});
