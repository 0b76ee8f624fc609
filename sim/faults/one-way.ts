/** Packets from one host to another are lost. The other direction works. */

import { hostNamed } from '../mesh/mesh.ts';
import { cutOneWay } from '../network/paths.ts';
import { type Action, pick } from '../run/event.ts';
import { wait } from './draws.ts';

export const oneWay: Action = {
  draw: (mesh, random) => {
    const args = { host: pick(random, mesh.hosts).name, other: pick(random, mesh.hosts).name };
    const mend = { ...args, text: 'mended' };
    return [
      { afterMs: 0, what: 'one-way', args },
      { afterMs: wait(random, 500, 60_000), what: 'one-way', args: mend },
    ];
  },
  act: (mesh, { host: name = '', other: to = '', text = 'cut' }) => {
    const [host, other] = [hostNamed(mesh, name), hostNamed(mesh, to)];
    if (!host || !other) return 'no such host';
    if (text === 'cut') cutOneWay(mesh.net.paths, host.id, other.id);
    else mesh.net.paths.cuts.delete(`${host.id}>${other.id}`);
    return `${name} > ${to} ${text}`;
  },
};
