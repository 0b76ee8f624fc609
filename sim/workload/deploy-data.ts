/** Deploys services that write to volumes. Only the replicas of `shards` have a volume each. */

import { viewSlot } from '../../protocol/auction/slots/slots.ts';
import { randomBelow, randomFraction } from '../../protocol/base/random.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { alive, type Mesh, serviceSpec, stateOf } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { BROKEN, IMAGES } from './images.ts';

const SERVICES = [
  { name: 'shop', volume: 'orders', most: 3 },
  { name: 'shards', volume: 'shard{{.Task.Slot}}', most: 3 },
  { name: 'mail', volume: 'letters', most: 1 },
  { name: 'spool', volume: 'letters', most: 1 },
];

export const deployData = commanding('deploy-data', (mesh, random) => {
  const { name, volume, most } = pick(random, SERVICES);
  if (randomFraction(random) < 0.2) return { command: 'removeServices', services: [name] };
  // Update to a version that cannot run, so that the service rolls back (rule D8).
  if (randomFraction(random) < 0.2 && isServed(mesh, name))
    return { command: 'update', service: name, change: { image: BROKEN } };
  const task = {
    ContainerSpec: {
      Image: pick(random, IMAGES),
      Mounts: [{ Type: 'volume', Source: volume, Target: '/data' }],
    },
  };
  return {
    command: 'deploy',
    stack: null,
    services: [serviceSpec(name, 1 + randomBelow(random, most), { TaskTemplate: task })],
  };
});

/** True if all replicas serve, as far as all hosts know. Only then is there a version that can return. */
const isServed = (mesh: Mesh, name: string): boolean =>
  alive(mesh).every((host) => {
    const state = stateOf(host);
    const service = [...state.services.values()].find((one) => one.name === name);
    return service?.slots.every(
      (slot) => viewSlot(state, service, slot).holder?.body.run === CLAIM_PHASE.healthy,
    );
  });
