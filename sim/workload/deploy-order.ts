/** Deploys two services, the first of which starts when the second one is healthy. */

import { DEPENDS_ON_LABEL } from '../../protocol/base/formats/labels.ts';
import { randomBelow } from '../../protocol/base/random.ts';
import { serviceSpec } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { IMAGES } from './images.ts';

export const deployOrder = commanding('deploy-order', (_mesh, random) => ({
  command: 'deploy',
  stack: null,
  services: [
    {
      ...serviceSpec('late', 1 + randomBelow(random, 3)),
      Labels: { [DEPENDS_ON_LABEL]: 'early:service_healthy' },
    },
    serviceSpec('early', 1 + randomBelow(random, 3), {
      TaskTemplate: {
        ContainerSpec: { Image: pick(random, IMAGES), Healthcheck: { Test: ['CMD', 'true'] } },
      },
    }),
  ],
}));
