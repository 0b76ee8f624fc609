/** A task's memory leaves out what the kernel can reclaim, and nothing else (rule C66). */
import { expect, it } from 'vitest';
import { usageFromStats } from '../../../agent/drivers/engine/docker/usage.ts';
import { expectedMemory } from '../../../protocol/auction/candidates/memory.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { claimsOfHost } from '../../../protocol/membership/verdict/endpoints.ts';
import { cutPower } from '../../../sim/machine/host.ts';
import { measureLoads } from '../../../sim/mesh/loads.ts';
import { createMesh, deploy, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';

const MIB = 2 ** 20;

it.each([1, 2, 3, 4, 5])('counts private, shared and locked memory, but no cache: seed %i', (seed) => {
  const random = createRandom(seed);
  const draw = (): number => randomBelow(random, 300) * MIB;
  const [anon, shmem, locked, active, inactive] = [draw(), draw(), draw(), draw(), draw()];
  const file = shmem + locked + active + inactive;
  const v2 = { anon, file, shmem, unevictable: locked, active_file: active, inactive_file: inactive };
  // In v1 only the totals include the groups below the container's.
  const v1 = {
    total_cache: file,
    active_file: 1,
    inactive_file: 1,
    total_active_file: active,
    total_inactive_file: inactive,
  };
  for (const stats of [v1, v2])
    expect(usageFromStats({ memory_stats: { usage: anon + file, stats } }).memoryBytes).toBe(
      anon + shmem + locked,
    );
});

it.each([
  { release: '0.6', mebibytes: 32 },
  { release: '0.7', mebibytes: 243 },
])(
  'needs $mebibytes MiB after high figures of $release, one of them from a dead host',
  ({ release, mebibytes }) => {
    const mesh = createMesh({ hosts: 3 });
    const first = mesh.hosts[0]!;
    let bytes = 243 * MIB;
    measureLoads(mesh, { ofHost: () => ({}), bytesOf: () => bytes });
    runFor(mesh, 4_000);
    deploy(mesh, first, serviceSpec('web', 3));
    runFor(mesh, 80_000);
    const claims = mesh.hosts.flatMap((host) =>
      mesh.hosts.flatMap(({ id }) => claimsOfHost(stateOf(host), id)),
    );
    if (release === '0.6') for (const { body } of claims) body.excludesCache = undefined;
    const need = (): number => expectedMemory(stateOf(first), { slot: claims[0]!.row.id, memoryBytes: 0 });
    expect(need()).toBe(243 * MIB);
    bytes = MIB;
    cutPower(mesh.hosts[2]!);
    runFor(mesh, 10_000);
    expect(need()).toBe(mebibytes * MIB);
  },
);
