/** Deploys a stack with one database. The file may give the service a new name, and keeps its volume. */
import type { Command } from '../../protocol/base/input.ts';
import type { Random } from '../../protocol/base/random.ts';
import { chance } from '../faults/draws.ts';
import { serviceSpec } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { DATABASES } from './images.ts';

export const STORES = ['store', 'depot'];
export const SECRET = 'password';

/**
 * Tells the checks that this container breaks its files if any other one writes them. shoal does not read
 * this label.
 */
export const ALONE_LABEL = 'sim.writes-alone';

/** Half of the files keep the usual name. */
const NAMES = ['db', 'db', 'pg', 'sql'];

const volumeOfStore = (stack: string): string => `${stack}_rows`;

export function storeFile(random: Random, stack: string, name = pick(random, NAMES)): Command {
  const ContainerSpec = {
    Image: pick(random, DATABASES),
    Labels: { [ALONE_LABEL]: 'true' },
    Mounts: [{ Type: 'volume', Source: volumeOfStore(stack), Target: '/data' }],
    ...(chance(random, 0.3) && { Secrets: [{ File: { Name: SECRET }, SecretName: SECRET }] }),
  };
  const services = [serviceSpec(`${stack}_${name}`, 1, { TaskTemplate: { ContainerSpec } })];
  return { command: 'deploy', stack, services, prune: chance(random, 0.5) };
}

export const deployStore = commanding('deploy-store', (_mesh, random) =>
  storeFile(random, pick(random, STORES)),
);
