/**
 * A disk reports writes as synced that are only in its cache, and mostly the power then fails. Rows that only
 * this host had acknowledged are lost, which is not the core's fault. All other rows must come back from its
 * neighbours (rule R5).
 */
import { syncTruly } from '../machine/disk.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, pick } from '../run/event.ts';
import { chance, wait } from './draws.ts';

const what = 'lying-disk';

export const lyingDisk: Action = {
  draw: (mesh, random) => {
    const args = { host: pick(random, mesh.hosts).name };
    const offMs = wait(random, 200, 30_000);
    const onMs = offMs + wait(random, 1_000, 20_000);
    const outage = [
      { afterMs: offMs, what: 'power', args },
      { afterMs: onMs, what: 'boot', args },
    ];
    return [
      { afterMs: 0, what, args },
      ...(chance(random, 0.8) ? outage : []),
      { afterMs: onMs + wait(random, 0, 10_000), what, args: { ...args, text: 'is over' } },
    ];
  },
  act: (mesh, { host: name = '', text = '' }) => {
    const host = hostNamed(mesh, name);
    if (!host) return 'no such host';
    if (text === '') host.disk.lies = true;
    else syncTruly(host.disk);
    return `${name} ${text}`;
  },
};
