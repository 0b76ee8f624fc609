/** The agent of the previous version is replaced by today's. Store and containers stay. */

import { type Host, killAgent, startAgent } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';

const what = 'upgrade';

export const upgrade: Action = {
  draw: (mesh, random) => {
    const older = mesh.hosts.filter(({ isOlder }) => isOlder);
    if (older.length === 0) return [];
    const { name: host } = pick(random, older);
    return [{ afterMs: 0, what, args: { host } }];
  },
  act: (mesh, { host: name = '' }) => {
    const host = hostNamed(mesh, name);
    if (!host?.isOlder) return 'not now';
    renew(host);
    countRare(mesh.world, 'older version upgraded');
    return name;
  },
};

/** Replaces an older agent by today's, and starts it if the older one ran. */
export function renew(host: Host): void {
  const ran = host.agent !== null;
  killAgent(host);
  host.isOlder = false;
  host.isTooOld = false;
  if (ran) startAgent(host);
}
