import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { type Random, randomBelow, randomFraction } from '../../protocol/base/random.ts';
import { serviceSpec } from '../mesh/mesh.ts';
import { pick } from '../run/event.ts';
import { commanding, NAMES } from './command.ts';
import { IMAGES } from './images.ts';

export const deploy = commanding('deploy', (_mesh, random) => ({
  command: 'deploy',
  stack: null,
  services: [randomSpec(random, pick(random, NAMES))],
}));

function randomSpec(random: Random, name: string): ServiceSpec {
  const healthcheck = randomFraction(random) < 0.5 ? { Healthcheck: { Test: ['CMD', 'true'] } } : {};
  const ports = randomFraction(random) < 0.7 ? [{ TargetPort: 80, PublishMode: 'host' as const }] : [];
  return serviceSpec(name, randomBelow(random, 7), {
    TaskTemplate: { ContainerSpec: { Image: pick(random, IMAGES), ...healthcheck } },
    EndpointSpec: { Ports: ports },
    ...(randomFraction(random) < 0.2 && { Mode: { Global: {} } }),
  });
}
