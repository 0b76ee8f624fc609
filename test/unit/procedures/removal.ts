/** Removes a host from the mesh, and lets a machine join under its name. */
import { cpSync } from 'node:fs';
import { reportMissingVolumes } from '../../../agent/data/volumes/watch-stopped.ts';
import { addHost } from '../../../sim/mesh/mesh.ts';
import { carryOut } from './ask.ts';
import { enter } from './fakes/life.ts';
import { type Bed, type Machine, play } from './mesh.ts';

export async function removeHost(bed: Bed, at: Machine, { host }: Machine): Promise<void> {
  const params = { host: host.name };
  await carryOut(bed, at, { route: 'DELETE /hosts/:host', params, query: { force: 'true' } });
  await play(bed, 40_000);
}

export async function rejoin(bed: Bed, at: Machine, former: Machine, hasDisk: boolean): Promise<Machine> {
  bed.mesh.options.equip = (host) => {
    host.shownName = former.host.name;
  };
  const { name } = addHost(bed.mesh, at.host);
  await play(bed, 10_000, () => bed.machines.has(name));
  const machine = bed.machines.get(name)!;
  if (hasDisk) cpSync(former.docker.root, machine.docker.root, { recursive: true });
  const { engine, loop } = machine.member;
  // The agent's own timer is one for the whole process, and so belongs to no virtual time.
  enter(machine.life, () => setInterval(() => reportMissingVolumes(engine, loop), 15_000));
  await play(bed, 30_000);
  return machine;
}
