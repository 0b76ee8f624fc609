import { describe, expect, it } from 'vitest';
import { DISCOVERY_ANNOUNCE_MS } from '../../protocol/membership/verdict/discovery.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import type { Host } from '../../sim/machine/host.ts';
import { createMesh, heal, runFor, runUntilTrue, split, stateOf } from '../../sim/mesh/mesh.ts';

const areAll = (judges: Host[], hosts: Host[], verdict: string): boolean =>
  judges.every((judge) => hosts.every(({ id }) => hostState(stateOf(judge), id) === verdict));

describe('a mesh of 36 hosts', () => {
  const mesh = createMesh({ hosts: 36 });
  const { hosts } = mesh;

  it('makes no more announcements at rest than one of 16 (rule V8)', () => {
    runFor(mesh, 30_000);
    const before = mesh.net.sent.get('announcement') ?? 0;
    for (const host of hosts) {
      // Their turns come after each other, as those of hosts that have started at different times.
      const { discovery } = stateOf(host).membership;
      Object.assign(discovery, {
        heardSinceTurn: new Set(),
        announcedAt: discovery.announcedAt - DISCOVERY_ANNOUNCE_MS,
      });
      discovery.announcedAt += 30_000 + 1_000 * hosts.indexOf(host);
    }
    runFor(mesh, 45_000);
    expect((mesh.net.sent.get('announcement') ?? 0) - before).toBeGreaterThanOrEqual(16);
    expect((mesh.net.sent.get('announcement') ?? 0) - before).toBeLessThan(20);
  });

  it.each([6, 18])('heals after %i were cut off, though only accusers send feelers (rule V20)', (count) => {
    const [few, rest] = [hosts.slice(0, count), hosts.slice(count)];
    split(mesh, few, rest);
    runUntilTrue(mesh, 60_000, () => areAll(rest, few, 'failed'));
    // Connections across the cut have ended by then.
    runFor(mesh, 30_000);
    heal(mesh);
    const ms = runUntilTrue(mesh, 120_000, () => areAll(hosts, hosts, 'alive'));
    expect(ms).toBeLessThan(10_000);
    runFor(mesh, 10_000);
  });
});
