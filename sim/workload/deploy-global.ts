/** Deploys one task on each host, with a fixed host port. An update must stop the old task first. */

import { serviceSpec } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { FIXED_PORT, IMAGES } from './images.ts';

export const deployGlobal = commanding('deploy-global', (_mesh, random) => ({
  command: 'deploy',
  stack: null,
  services: [
    serviceSpec('gate', 1, {
      TaskTemplate: { ContainerSpec: { Image: pick(random, IMAGES) } },
      Mode: { Global: {} },
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: FIXED_PORT, PublishMode: 'host' }] },
    }),
  ],
}));
