/** The main loop of an agent stalls. Heartbeats, containers and the kernel go on. */

import { stallMain } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';
import { wait } from './draws.ts';

export const stall: Action = {
  draw: (mesh, random) => {
    const args = { host: pick(random, mesh.hosts).name, ms: wait(random, 500, 90_000) };
    return [{ afterMs: 0, what: 'stall', args }];
  },
  act: (mesh, { host: name = '', ms = 0 }) => {
    const host = hostNamed(mesh, name);
    if (host) stallMain(host, ms);
    return `${name} for ${ms} ms`;
  },
};
