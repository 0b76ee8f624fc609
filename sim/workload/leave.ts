/** A host leaves for good: its containers are stopped, and its neighbours get a moment to hear of it. */

import { cutPower, type Host } from '../machine/host.ts';
import { command, hostNamed, type Mesh } from '../mesh/mesh.ts';
import { succeed } from '../mesh/twins.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';
import { after } from '../world/world.ts';
import { mayLoseOne, mayShrink, members } from './members.ts';

const FAREWELL_MS = 2_000;

/**
 * True if a stalled or frozen host has a copy. By the time it reads the command, the copy may have left the
 * key to it. Then neither machine would be there, and the copy's containers would run on.
 */
const isOvertaken = ({ twins, world }: Mesh, host: Host): boolean =>
  twins.has(host) &&
  host.agent !== null &&
  (host.agent.process.frozen !== null || host.agent.process.stalledUntil > world.now);

export const leave: Action = {
  draw: (mesh, random) => {
    const there = members(mesh).filter((host) => !isOvertaken(mesh, host));
    if (there.length === 0 || !mayLoseOne(mesh)) return [];
    return [{ afterMs: 0, what: 'leave', args: { host: pick(random, there).name } }];
  },
  act: (mesh, { host: name = '' }) => {
    const host = hostNamed(mesh, name);
    if (!host?.agent || !host.hasJoined || !mayShrink(mesh)) return `${name}: not now`;
    command(mesh, host, { command: 'leave', force: true }, (result) => {
      if (!result.ok) return;
      countRare(mesh.world, 'host left');
      after(mesh.world, FAREWELL_MS, () => {
        host.isGone = true;
        cutPower(host);
        // Rows that only this machine had acknowledged are lost with it, although its copy is the host from
        // now on.
        const copy = mesh.twins.get(host);
        for (const [key, row] of host.disk.rows) copy?.disk.lost.set(key, row);
        succeed(mesh, host);
      });
    });
    return name;
  },
};
