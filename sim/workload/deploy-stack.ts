/**
 * Deploys two services in one command, so both are accepted or neither. On the overlay network one has a port
 * on every host and a domain.
 */

import { DOMAINS_LABEL } from '../../protocol/base/formats/labels.ts';
import { randomBelow } from '../../protocol/base/random.ts';
import { serviceSpec } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { IMAGES } from './images.ts';

const PUBLIC = {
  Labels: { [DOMAINS_LABEL]: 'shop.test' },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8_080 }] },
};

export const deployStack = commanding('deploy-stack', ({ options }, random) => ({
  command: 'deploy',
  stack: 'shop',
  services: ['front', 'back'].map((name) =>
    serviceSpec(`shop_${name}`, 1 + randomBelow(random, 4), {
      TaskTemplate: { ContainerSpec: { Image: pick(random, IMAGES) } },
      ...(options.range && name === 'front' && PUBLIC),
    }),
  ),
}));
