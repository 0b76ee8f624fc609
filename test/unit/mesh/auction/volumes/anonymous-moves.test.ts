/** A move of a named volume says which anonymous volumes stay behind (rule D20). */
import { expect, it } from 'vitest';
import { leftBehindNotes } from '../../../../../agent/serve/api/endpoints/move-volume.ts';
import { listVolumes } from '../../../../../protocol/views/queries/volumes.ts';
import { deploy, stateOf } from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

it('a move names the anonymous volumes of its own services only', () => {
  const mesh = readyMesh(1);
  for (const Name of ['db', 'other']) {
    const Mounts = [
      { Type: 'volume', Source: `${Name}_data`, Target: '/data' },
      { Type: 'volume', Target: '/keys' },
    ];
    deploy(mesh, hostOf(mesh, 1), { Name, TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts } } });
  }
  atRest(mesh, 20_000);
  expect(leftBehindNotes(listVolumes(stateOf(hostOf(mesh, 1))), 'db_data')).toEqual([
    expect.stringMatching(/^db\.1 starts with an empty \/keys .* on h1$/),
  ]);
});
