/** Deploys services that only some hosts suit, often with a sidecar that has needs of its own. */
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { CREATE_OPTIONS_LABEL, JOINED_SERVICES_LABEL } from '../../protocol/base/formats/labels.ts';
import { type Random, randomBelow } from '../../protocol/base/random.ts';
import { serviceSpec } from '../mesh/mesh.ts';
import { DEVICE, HOST_PATH } from '../mesh/unlike.ts';
import { pick } from '../run/event.ts';
import { commanding } from './command.ts';
import { IMAGES } from './images.ts';

/** Only this service has a volume. */
const ARCHIVE = 'archive';
const CONSTRAINTS = ['node.labels.disk==a', 'node.labels.disk!=a', 'node.hostname!=h1'];
const DEVICES = [{ PathOnHost: DEVICE, PathInContainer: DEVICE, CgroupPermissions: 'rwm' }];

export const deployNeeds = commanding('deploy-needs', (_mesh, random) => {
  const name = pick(random, ['camera', 'player', 'tunnel', ARCHIVE]);
  const replicas = name === ARCHIVE ? 1 : 1 + randomBelow(random, 2);
  const services = [specWithNeeds(random, name, replicas, {})];
  if (randomBelow(random, 3) > 0)
    services.push(
      specWithNeeds(random, `${name}-sidecar`, replicas, { [JOINED_SERVICES_LABEL]: `network=${name}` }),
    );
  return { command: 'deploy', stack: null, services };
});

function specWithNeeds(
  random: Random,
  name: string,
  replicas: number,
  labels: Record<string, string>,
): ServiceSpec {
  // If both had many needs, hardly any host would suit the pair.
  const isNeeded = (): boolean => randomBelow(random, JOINED_SERVICES_LABEL in labels ? 3 : 6) === 0;
  const Labels = { ...labels };
  if (isNeeded()) Labels[CREATE_OPTIONS_LABEL] = JSON.stringify({ HostConfig: { Devices: DEVICES } });
  const Mounts = [];
  if (isNeeded())
    Mounts.push({ Type: 'bind', Source: HOST_PATH, Target: HOST_PATH, ReadOnly: true } as const);
  if (name === ARCHIVE) Mounts.push({ Type: 'volume', Source: 'archived', Target: '/data' } as const);
  return serviceSpec(name, replicas, {
    TaskTemplate: {
      ContainerSpec: { Image: pick(random, IMAGES), Labels, Mounts },
      Placement: { Constraints: isNeeded() ? [pick(random, CONSTRAINTS)] : [] },
      Resources: {
        Limits: isNeeded() ? { NanoCPUs: 4e9 } : {},
        Reservations: isNeeded() ? { MemoryBytes: pick(random, [1, 3]) * 2 ** 30 } : {},
      },
    },
    EndpointSpec: { Ports: [] },
  });
}
