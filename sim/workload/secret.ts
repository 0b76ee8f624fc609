/** Sets, changes and removes the secret of the databases. A change replaces their tasks. */
import { randomBelow } from '../../protocol/base/random.ts';
import { chance } from '../faults/draws.ts';
import { command, hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';
import { reachable } from './command.ts';
import { SECRET } from './deploy-store.ts';

const FILE = { kind: 'secret', name: SECRET } as const;

/** `number`: the new content; absent: the secret is removed */
export const secret: Action = {
  draw: (mesh, random) => {
    const hosts = reachable(mesh);
    if (hosts.length === 0) return [];
    const content = chance(random, 0.8) && { number: randomBelow(random, 4) };
    return [{ afterMs: 0, what: 'secret', args: { host: pick(random, hosts).name, ...content } }];
  },
  act: (mesh, { host: name = '', number }) => {
    const host = hostNamed(mesh, name);
    if (!host?.agent) return `${name} has no agent`;
    if (number === undefined) {
      command(mesh, host, { command: 'removeFile', ...FILE });
      return `${name}: rm ${SECRET}`;
    }
    const file = { ...FILE, bytes: Uint8Array.of(number), isFolder: false };
    command(mesh, host, { command: 'setFile', file, stack: null });
    return `${name}: set ${SECRET} to ${number}`;
  },
};
