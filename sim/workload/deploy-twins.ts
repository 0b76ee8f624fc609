/** Removes the stack of a database, cuts the mesh in two, and deploys the stack on both sides. */
import { randomBelow } from '../../protocol/base/random.ts';
import { wait } from '../faults/draws.ts';
import { type Action, pick, type Step } from '../run/event.ts';
import { give, reachable } from './command.ts';
import { STORES, storeFile } from './deploy-store.ts';

const CUT_MS = 1_000;

export const deployTwins: Action = {
  draw: (mesh, random) => {
    const hosts = reachable(mesh).map(({ name }) => name);
    if (hosts.length < 2) return [];
    const stack = pick(random, STORES);
    const at = 1 + randomBelow(random, hosts.length - 1);
    const groups = [hosts.slice(0, at), hosts.slice(at)];
    const lastsMs = wait(random, 2_000, 40_000);
    const deployOn = (side: string[]): Step => ({
      afterMs: CUT_MS + 1 + randomBelow(random, lastsMs),
      what: 'deploy-twins',
      args: { host: pick(random, side), command: storeFile(random, stack, 'db') },
    });
    const removal = { host: pick(random, hosts), command: { command: 'removeStack', stack } } as const;
    return [
      { afterMs: 0, what: 'deploy-twins', args: removal },
      { afterMs: CUT_MS, what: 'partition', args: { groups } },
      ...groups.map(deployOn),
      { afterMs: CUT_MS + lastsMs + 1, what: 'partition', args: {} },
    ];
  },
  act: give,
};
