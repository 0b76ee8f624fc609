/**
 * A host that is drained or shuts down stops its global services last (rule V38). The oracle reads the
 * engine's containers.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { commandOk, runFor, runUntilTrue } from '../../sim/mesh/mesh.ts';
import { imagesOf, release, service } from '../unit/mesh/releases.ts';
import { hostOf, readyMesh } from '../unit/mesh/scenario.ts';
import { beginShutdown } from '../unit/mesh/shutdown.ts';
import { draw, SEEDS } from './projects.ts';

const story = fc.record({
  stopMs: fc.integer({ min: 2_000, max: 8_000 }),
  replicas: fc.integer({ min: 3, max: 5 }),
  lostHosts: fc.subarray([2, 3]),
  dependency: fc.constantFrom(undefined, 'logs:service_started'),
});
const cases = SEEDS.flatMap((seed) => ['drain', 'shutdown'].map((how) => ({ seed, how })));

const everywhere = (spec: ServiceSpec): ServiceSpec => ({ ...spec, Mode: { Global: {} } });

function pinned(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.Placement = { Constraints: ['node.hostname==h1'] };
  return spec;
}

it.each(cases)('a $how stops global services last, with seed $seed', async ({ seed, how }) => {
  const { stopMs, replicas, lostHosts, dependency } = await draw(story, seed);
  const mesh = readyMesh(3, { seed, image: (name) => (['db:1', 'app:1'].includes(name) ? { stopMs } : {}) });
  const host = hostOf(mesh, 1);
  const runs = (name: string) => imagesOf({ ...mesh, hosts: [host] }, name).length > 0;
  release(mesh, host, [
    everywhere(service('logs:1')),
    everywhere(service('front:1', 1, 'db:service_started')),
    service('app:1', replicas, dependency),
    pinned(service('db:1')),
    pinned({ ...service('job:1'), Mode: { ReplicatedJob: {} } }),
  ]);
  runUntilTrue(mesh, 60_000, () => ['logs', 'front', 'app', 'db', 'job'].every(runs));
  for (const index of lostHosts) cutPower(hostOf(mesh, index));
  runFor(mesh, 30_000);
  if (how === 'shutdown') beginShutdown(mesh, host);
  else commandOk(mesh, host, { command: 'setAvailability', host: host.name, availability: 'drain' });
  runUntilTrue(mesh, 170_000, () => !runs('front'));
  expect(runs('db'), 'a dependency outlasts its global dependant').toBe(true);
  runUntilTrue(mesh, 170_000, () => !runs('logs'));
  expect(['app', 'db', 'job'].filter(runs)).toEqual(['job']);
});
