/** Removes the stack of a database and deploys it again, often before the former task has ended. */

import { wait } from '../faults/draws.ts';
import { type Action, pick } from '../run/event.ts';
import { give, reachable } from './command.ts';
import { STORES, storeFile } from './deploy-store.ts';

export const redeploy: Action = {
  draw: (mesh, random) => {
    const hosts = reachable(mesh).map(({ name }) => name);
    if (hosts.length === 0) return [];
    const stack = pick(random, STORES);
    const removal = { host: pick(random, hosts), command: { command: 'removeStack', stack } } as const;
    const again = { host: pick(random, hosts), command: storeFile(random, stack) };
    return [
      { afterMs: 0, what: 'redeploy', args: removal },
      { afterMs: wait(random, 10, 10_000), what: 'redeploy', args: again },
    ];
  },
  act: give,
};
