/** A wall clock jumps, but by less than two clocks may differ (60 s), so commands go on. */
import { randomFraction } from '../../protocol/base/random.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';

export const clock: Action = {
  draw: (mesh, random) => {
    const args = {
      host: pick(random, mesh.hosts).name,
      ms: Math.round((randomFraction(random) - 0.5) * 50_000),
    };
    return [{ afterMs: 0, what: 'clock', args }];
  },
  act: (mesh, { host: name = '', ms = 0 }) => {
    const host = hostNamed(mesh, name);
    if (host) host.clockOffsetMs = ms;
    return `${name} ${ms} ms off`;
  },
};
