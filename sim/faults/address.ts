/** A machine is switched off and comes back under another address. */
import { randomBelow } from '../../protocol/base/random.ts';
import { cutPower } from '../machine/host.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';
import { wait } from './draws.ts';

export const address: Action = {
  draw: (mesh, random) => {
    const host = pick(random, mesh.hosts);
    const text = `10.${randomBelow(random, 200) + 1}.${randomBelow(random, 200)}.${mesh.hosts.indexOf(host) + 1}`;
    return [
      { afterMs: 0, what: 'address', args: { host: host.name, text } },
      { afterMs: wait(random, 1, 20_000), what: 'boot', args: { host: host.name } },
    ];
  },
  act: (mesh, { host: name = '', text = '' }) => {
    const host = hostNamed(mesh, name);
    if (!host) return 'no such host';
    cutPower(host);
    host.address = text;
    return `${name} moves to ${text}`;
  },
};
