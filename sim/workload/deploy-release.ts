/**
 * Deploys a site, and then a release that changes its port, domain, network, volume or name. That release
 * often fails. Each deploy waits for its services, and then sends the second request.
 */

import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../protocol/base/formats/labels.ts';
import type { Command } from '../../protocol/base/input.ts';
import type { Random } from '../../protocol/base/random.ts';
import { chance, wait } from '../faults/draws.ts';
import { type Action, pick, type Step } from '../run/event.ts';
import { give, reachable } from './command.ts';
import { BROKEN, IMAGES } from './images.ts';

const STACK = 'site';

interface SiteFile {
  /** has the addresses: `app` is `web` under a new name, and `edge` is a new service beside it */
  front: string;
  image: string;
  port: number;
  published: number;
  domain: string;
  network: string;
  alias: string;
  /** only `web` mounts it */
  volume: string | null;
  constraints: string[];
  reservedBytes: number;
  action: 'pause' | 'rollback';
}

const EDITS: Partial<SiteFile>[] = [
  { published: 8_091 },
  { port: 3_000 },
  { domain: 'www.site.test' },
  { network: 'site_other' },
  { alias: 'postgres' },
  { volume: null },
  { volume: 'site_files' },
  { front: 'app' },
  { front: 'edge' },
];

const OUTCOMES: Partial<SiteFile>[] = [
  { image: BROKEN },
  { image: BROKEN },
  { constraints: ['node.labels.gpu==yes'] },
  { reservedBytes: 2 ** 50 },
  { image: 'web:2' },
];

const drawFile = (random: Random): SiteFile => ({
  front: 'web',
  image: pick(random, IMAGES),
  port: 80,
  published: 8_090,
  domain: 'site.test',
  network: 'site_back',
  alias: 'pg',
  volume: chance(random, 0.3) ? 'site_files' : null,
  constraints: [],
  reservedBytes: 0,
  action: pick(random, ['pause', 'rollback']),
});

function webSpec(name: string, file: SiteFile): ServiceSpec {
  const Mounts =
    name === 'web' && file.volume ? [{ Type: 'volume', Source: file.volume, Target: '/data' }] : [];
  const isFront = name === file.front;
  return {
    Name: `${STACK}_${name}`,
    Labels: isFront ? { [DOMAINS_LABEL]: `http://${file.domain}:${file.port}` } : {},
    Networks: [{ Target: file.network }],
    EndpointSpec: { Ports: isFront ? [{ PublishedPort: file.published, TargetPort: file.port }] : [] },
    Mode: { Replicated: { Replicas: 2 } },
    UpdateConfig: { FailureAction: file.action },
    TaskTemplate: {
      ContainerSpec: { Image: file.image, Mounts },
      Placement: { Constraints: file.constraints },
      Resources: { Reservations: { MemoryBytes: file.reservedBytes } },
    },
  };
}

function deployOf(file: SiteFile): Command {
  const cache: ServiceSpec = {
    Name: `${STACK}_cache`,
    Networks: [{ Target: file.network, Aliases: [file.alias] }],
    TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
  };
  const names = file.front === 'edge' ? ['web', 'edge'] : [file.front];
  const services = [cache, ...names.map((name) => webSpec(name, file))];
  return { command: 'deploy', stack: STACK, services, prune: true };
}

function drawCommands(random: Random): Command[] {
  const working = drawFile(random);
  const edits = [pick(random, EDITS), pick(random, EDITS), pick(random, OUTCOMES)];
  const ending = pick<Command[]>(random, [
    [],
    [{ command: 'rollbackStack', stack: STACK, force: true }],
    [{ command: 'rollback', service: `${STACK}_web` }],
    [{ command: 'update', service: `${STACK}_web`, change: { image: 'web:2' } }],
  ]);
  return [deployOf(working), deployOf(Object.assign({}, working, ...edits)), ...ending];
}

export const deployRelease: Action = {
  draw: (mesh, random) => {
    const hosts = reachable(mesh);
    if (hosts.length === 0) return [];
    let afterMs = 0;
    return drawCommands(random).map((given, at): Step => {
      if (at > 0) afterMs += wait(random, 5_000, 30_000);
      return { afterMs, what: 'deploy-release', args: { host: pick(random, hosts).name, command: given } };
    });
  },
  act: give,
};
