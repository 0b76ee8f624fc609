/** A machine that is off is switched on, and an agent that is down is started. */

import { boot, startAgent } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';

export const bootHost: Action = {
  draw: (mesh, random) => {
    const down = mesh.hosts.filter((host) => !host.agent);
    return down.length > 0 ? [{ afterMs: 0, what: 'boot', args: { host: pick(random, down).name } }] : [];
  },
  act: (mesh, { host: name = '' }) => {
    const host = hostNamed(mesh, name);
    if (host?.hasPower === false) boot(host);
    else if (host) startAgent(host);
    return `${name} on`;
  },
};
