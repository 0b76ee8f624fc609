/** Deploys a service with a fixed host port. Later deploys change only that port. */
import { randomBelow } from '../../protocol/base/random.ts';
import { serviceSpec } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';

const PORTS = [8_081, 8_082, 8_083];

export const deployPorts = commanding('deploy-ports', (_mesh, random) => ({
  command: 'deploy',
  stack: null,
  services: [
    serviceSpec('edge', 1 + randomBelow(random, 3), {
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: pick(random, PORTS), PublishMode: 'host' }] },
    }),
  ],
}));
