/** Adds and removes targets of alerts, and takes their receivers down for a while. */
import { randomBelow } from '../../protocol/base/random.ts';
import { chance } from '../faults/draws.ts';
import { command, hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';
import { reachable } from './command.ts';

const TARGETS = 2;
const MAX_DOWN_MS = 20_000;

/** `number`: the target; `ms`: how long its receiver is down from now on; absent: the target is removed */
export const notify: Action = {
  draw: (mesh, random) => {
    const hosts = reachable(mesh);
    if (hosts.length === 0) return [];
    const down = chance(random, 0.85) && { ms: randomBelow(random, 2) * randomBelow(random, MAX_DOWN_MS) };
    const args = { host: pick(random, hosts).name, number: randomBelow(random, TARGETS), ...down };
    return [{ afterMs: 0, what: 'notify', args }];
  },
  act: (mesh, { host: hostName = '', number = 0, ms }) => {
    const host = hostNamed(mesh, hostName);
    if (!host?.agent) return `${hostName} has no agent`;
    const name = `target${number}`;
    if (ms === undefined) {
      command(mesh, host, { command: 'removeObject', type: 'target', name });
      return `${hostName}: notify rm ${name}`;
    }
    const url = `https://${name}.test/`;
    mesh.world.outside.downUntil.set(url, mesh.world.now + ms);
    command(mesh, host, { command: 'putObject', type: 'target', name, value: { kind: 'webhook', url } });
    return `${hostName}: notify add ${name}, which is down for ${ms} ms`;
  },
};
