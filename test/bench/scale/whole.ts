/** A mesh in which every host is a real core. Its memory grows as the square of its size. */
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Millis } from '../../../protocol/base/time.ts';
import { rowKey } from '../../../protocol/rows/records/row.ts';
import { boot, cutPower, type Host } from '../../../sim/machine/host.ts';
import { command, createMesh, deploy, type Mesh, stateOf } from '../../../sim/mesh/mesh.ts';
import { type Fleet, runFor, runUntilDone, SERVICE, SETTLE_MS } from './fleet.ts';
import { countCpu, countSent, createUsage } from './meter.ts';

export function createWhole(size: number): Fleet {
  const mesh = createMesh({ hosts: size });
  const { world, net } = mesh;
  const [first, ...others] = mesh.hosts as [Host, ...Host[]];
  runFor(world, SETTLE_MS);
  deploy(mesh, first, SERVICE);
  // Connections from the time of joining end after half a minute without use.
  runFor(world, 2 * SETTLE_MS);
  const usage = createUsage();
  net.onSend = (sent) => countSent(usage, sent);
  for (const { agent } of mesh.hosts) countCpu(usage, agent!);
  const hostOf = (id: HostId): Host => net.hosts.get(id)!;
  return {
    world,
    cores: [first, ...others],
    others: others.map(({ id }) => id),
    usage,
    cutPower: (hosts) => {
      for (const host of hosts) cutPower(hostOf(host));
    },
    boot: (host) => {
      boot(hostOf(host));
      countCpu(usage, hostOf(host).agent!);
    },
    spreadChange: () => spreadChange(mesh, first),
  };
}

const FINE = { stepMs: 0.01, limitMs: 5_000 };

function spreadChange(mesh: Mesh, first: Host): Millis {
  const { world, net } = mesh;
  const floods = net.nextFlood;
  command(mesh, first, {
    command: 'setHostLabels',
    host: first.name,
    set: { changed: String(world.now) },
    remove: [],
  });
  runUntilDone(world, FINE, () => net.nextFlood > floods);
  const row = [...stateOf(first).table.rows.values()].at(-1)!;
  const ms = runUntilDone(world, FINE, () =>
    mesh.hosts.every((host) => stateOf(host).table.rows.get(rowKey(row)) === row),
  );
  if (ms === 'never') throw new Error(`a change did not reach all ${mesh.hosts.length} hosts`);
  return ms;
}
