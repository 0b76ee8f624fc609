/**
 * A store goes back to an earlier state while its agent restarts. Only rows that other hosts hold too may be
 * lost.
 */

import { keepSnapshot, restoreSnapshot } from '../machine/disk.ts';
import { killAgent, startAgent } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';
import { wait } from './draws.ts';
import { isHeldByOthers } from './held.ts';

const what = 'old-snapshot';

export const oldSnapshot: Action = {
  draw: (mesh, random) => {
    const host = pick(random, mesh.hosts).name;
    const back = wait(random, 2_000, 300_000);
    // Try several times: the fault must wait for a moment at which no row would be lost.
    const tries = [0, 1, 2, 3, 4].map((i) => ({
      afterMs: back + i * 3_000,
      what,
      args: { host, text: 'back' },
    }));
    return [{ afterMs: 0, what, args: { host, text: 'kept' } }, ...tries];
  },
  act: (mesh, { host: name = '', text = '' }) => {
    const host = hostNamed(mesh, name);
    if (!host) return 'no such host';
    if (text === 'kept') keepSnapshot(host.disk);
    else if (!host.disk.snapshot || !isHeldByOthers(mesh, host)) return `${name}: not now`;
    else {
      killAgent(host);
      restoreSnapshot(host.disk);
      host.disk.snapshot = null;
      countRare(mesh.world, 'old snapshot restored');
      startAgent(host);
    }
    return `${name} ${text}`;
  },
};
