/** An operator removes a host without power for good, through another host that sees it as down. */

import { command, hostNamed } from '../mesh/mesh.ts';
import { countRare } from '../run/counters.ts';
import { type Action, pick } from '../run/event.ts';
import { mayLoseOne, mayShrink, members } from './members.ts';

export const removeHost: Action = {
  draw: (mesh, random) => {
    const down = members(mesh).filter((host) => !host.hasPower);
    const up = members(mesh).filter((host) => host.agent);
    if (down.length === 0 || up.length < 2 || !mayLoseOne(mesh)) return [];
    const args = { host: pick(random, up).name, other: pick(random, down).name };
    return [{ afterMs: 0, what: 'remove-host', args }];
  },
  act: (mesh, { host: name = '', other: which = '' }) => {
    const [host, other] = [hostNamed(mesh, name), hostNamed(mesh, which)];
    if (!host?.agent || !other || other.hasPower || other.isGone || !mayShrink(mesh))
      return `${which}: not now`;
    command(mesh, host, { command: 'removeHost', host: which }, (result) => {
      if (!result.ok) return;
      // If the removed host comes back, it hears of this and leaves.
      countRare(mesh.world, 'host removed');
    });
    return `${name}: ${which}`;
  },
};
