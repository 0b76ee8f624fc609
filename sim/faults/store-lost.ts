/** A store is lost while its agent restarts. Only rows that other hosts hold too may be lost with it. */

import { wipe } from '../machine/disk.ts';
import { killAgent, startAgent } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';
import { isHeldByOthers } from './held.ts';

export const storeLost: Action = {
  draw: (mesh, random) => {
    const args = { host: pick(random, mesh.hosts).name };
    return [0, 3_000, 6_000].map((afterMs) => ({ afterMs, what: 'store-lost', args }));
  },
  act: (mesh, { host: name = '' }) => {
    const host = hostNamed(mesh, name);
    if (!host || !isHeldByOthers(mesh, host)) return `${name}: not now`;
    killAgent(host);
    wipe(host.disk);
    countRare(mesh.world, 'store lost');
    startAgent(host);
    return name;
  },
};
