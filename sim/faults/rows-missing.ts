/** A store was repaired at a restart: its counters are right, but some rows are gone (rule R6). */
import { randomBelow } from '../../protocol/base/random.ts';
import { dropRows } from '../machine/disk.ts';
import { killAgent, startAgent } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';
import { isHeldByOthers } from './held.ts';

export const rowsMissing: Action = {
  draw: (mesh, random) => {
    const args = {
      host: pick(random, mesh.hosts).name,
      number: 2 + randomBelow(random, 8),
      ms: randomBelow(random, 10),
    };
    return [0, 3_000, 6_000].map((afterMs) => ({ afterMs, what: 'rows-missing', args }));
  },
  act: (mesh, { host: name = '', number = 2, ms: first = 0 }) => {
    const host = hostNamed(mesh, name);
    if (!host || !isHeldByOthers(mesh, host)) return `${name}: not now`;
    killAgent(host);
    const lost = dropRows(host.disk, number, first);
    countRare(mesh.world, 'rows missing from a store');
    startAgent(host);
    return `${name} lost ${lost} rows`;
  },
};
