/**
 * Deploys tasks so large that a host has room for one or two. Bidders must count what other hosts have
 * already promised.
 */
import { randomBelow } from '../../protocol/base/random.ts';
import { serviceSpec } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';

const GIB = 2 ** 30;
/** Only the number of replicas ever changes. */
const SERVICES = [
  { name: 'heavy', memoryBytes: 5 * GIB },
  { name: 'stout', memoryBytes: 3 * GIB },
];

export const deployHeavy = commanding('deploy-heavy', (_mesh, random) => {
  const { name, memoryBytes } = pick(random, SERVICES);
  const task = {
    ContainerSpec: { Image: 'slow:1' },
    Resources: { Reservations: { MemoryBytes: memoryBytes } },
  };
  return {
    command: 'deploy',
    stack: null,
    services: [serviceSpec(name, 1 + randomBelow(random, 8), { TaskTemplate: task })],
  };
});
