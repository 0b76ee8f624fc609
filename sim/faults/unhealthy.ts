/** A container's health check fails from now on, or somebody removes the container. */
import { randomFraction } from '../../protocol/base/random.ts';
import { running, sicken, takeAway } from '../engine/engine.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';

export const unhealthy: Action = {
  draw: (mesh, random) => {
    const args = { share: randomFraction(random), text: pick(random, ['unhealthy', 'removed']) };
    return [{ afterMs: 0, what: 'unhealthy', args: { host: pick(random, mesh.hosts).name, ...args } }];
  },
  act: (mesh, { host: name = '', share = 0, text = '' }) => {
    const host = hostNamed(mesh, name);
    const up = host ? running(host.engine) : [];
    const victim = up[Math.floor(share * up.length)];
    if (!host || !victim) return `${name}: no container`;
    if (text === 'unhealthy') sicken(host.engine, victim.name);
    else takeAway(host.engine, victim.name);
    return `${name} ${victim.name} ${text}`;
  },
};
