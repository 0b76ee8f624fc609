import { expect, it } from 'vitest';
import { deploy, runFor, serviceSpec } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

it('an image that is in no registry is on two hosts, also if one task runs (rule N20)', () => {
  const mesh = readyMesh(4);
  const Labels = { 'shoal.built': 'sha256:1' };
  deploy(
    mesh,
    hostOf(mesh, 1),
    serviceSpec('web', 1, { TaskTemplate: { ContainerSpec: { Image: 'web:1', Labels } } }),
    serviceSpec('db', 1, { TaskTemplate: { ContainerSpec: { Image: 'db:1' } } }),
  );
  atRest(mesh, 10_000);
  runFor(mesh, 5_000);
  const holdersOf = (image: string): number =>
    mesh.hosts.filter(({ engine }) => engine.images.has(image)).length;
  expect(holdersOf('web:1')).toBeGreaterThanOrEqual(2);
  expect(holdersOf('db:1')).toBe(1);
});
