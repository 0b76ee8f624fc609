/** Makes hosts that differ in their size, labels, devices and paths. */
import { createRandom, hash32, randomBelow } from '../../protocol/base/random.ts';
import type { Host } from '../machine/host.ts';
import { pick } from '../run/event.ts';

export const DEVICE = '/dev/dri';
export const HOST_PATH = '/etc/licence';

/** The result depends only on the seed and the host's name, so a copy of a host is like its original. */
export function equipAtRandom(host: Host): void {
  const { engine, name, world } = host;
  const random = createRandom(hash32(`machine ${name} of ${world.seed}`));
  engine.info.nanoCpus = pick(random, [2, 4, 8]) * 1e9;
  engine.info.memoryBytes = pick(random, [4, 8, 16]) * 2 ** 30;
  for (const path of [DEVICE, HOST_PATH]) if (randomBelow(random, 5) < 2) engine.lacks.add(`path:${path}`);
  host.labels = { ...host.labels, disk: pick(random, ['a', 'b']) };
}
