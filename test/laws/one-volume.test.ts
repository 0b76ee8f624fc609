/** All replicas of a service mount the one volume that it names, whatever came before (rule D9). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Command } from '../../protocol/base/input.ts';
import { commandOk, serviceSpec } from '../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../unit/mesh/scenario.ts';
import { draw } from './projects.ts';

const Mounts = [{ Type: 'volume', Source: 'uploads', Target: '/uploads' }];
const deploying = (name: string, replicas: number, Image: string): Command => ({
  command: 'deploy',
  stack: null,
  services: [serviceSpec(name, replicas, { TaskTemplate: { ContainerSpec: { Image, Mounts } } })],
});

const steps = fc.array(
  fc.record({
    kind: fc.constantFrom('scale', 'update', 'down and up', 'visit'),
    replicas: fc.integer({ min: 1, max: 4 }),
    host: fc.integer({ min: 1, max: 3 }),
  }),
  { minLength: 4, maxLength: 6 },
);

it.each([1, 2, 3, 4, 5, 6])('every replica sees every upload, with seed %i', async (seed) => {
  const mesh = readyMesh(3, { seed });
  commandOk(mesh, hostOf(mesh, 1), deploying('web', 1, 'web:0'));
  atRest(mesh, 20_000);
  for (const [at, { kind, replicas, host }] of (await draw(steps, seed)).entries()) {
    const commands: Record<typeof kind, Command[]> = {
      scale: [{ command: 'scale', service: 'web', replicas }],
      update: [deploying('web', replicas, `web:${at + 1}`)],
      'down and up': [{ command: 'removeServices', services: ['web'] }, deploying('web', replicas, 'web:0')],
      visit: [deploying('copier', replicas, 'copier:1'), { command: 'removeServices', services: ['copier'] }],
    };
    for (const one of commands[kind]) {
      commandOk(mesh, hostOf(mesh, host), one);
      atRest(mesh, 120_000);
      const volumes = mesh.hosts.flatMap(({ engine }) => [...engine.volumes.keys()]);
      expect(volumes, `step ${at}: ${kind}`).toEqual(['uploads']);
    }
  }
});
