/** Freezes an agent and its heartbeat thread for 1 to 300 s, as SIGSTOP does. */

import { freeze } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';
import { wait } from './draws.ts';

export const pause: Action = {
  draw: (mesh, random) => {
    const args = { host: pick(random, mesh.hosts).name, ms: wait(random, 1_000, 300_000) };
    return [{ afterMs: 0, what: 'pause', args }];
  },
  act: (mesh, { host: name = '', ms = 0 }) => {
    const host = hostNamed(mesh, name);
    if (host) freeze(host, ms);
    return `${name} for ${ms} ms`;
  },
};
