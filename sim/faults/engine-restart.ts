/** A container engine restarts, and all its containers have ended. */
import { randomBelow } from '../../protocol/base/random.ts';
import { restart } from '../engine/engine.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';

export const engineRestart: Action = {
  draw: (mesh, random) => {
    const args = { host: pick(random, mesh.hosts).name, number: randomBelow(random, 1e6) };
    return [{ afterMs: 0, what: 'engine-restart', args }];
  },
  act: (mesh, { host: name = '', number = 0 }) => {
    const host = hostNamed(mesh, name);
    if (host) restart(host.engine, `${host.engine.info.startId.split('+')[0]}+${number}`);
    return name;
  },
};
