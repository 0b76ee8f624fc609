/** A copy that may have writes of its own is called so, is saved before it is deleted, and is a drain's last choice (rule D20). */
import { expect, it } from 'vitest';
import { copyText } from '../../../../../protocol/base/words/volume-info.ts';
import { bestHostFor } from '../../../../../protocol/control/commands/volumes/move.ts';
import { forgetVolume } from '../../../../../protocol/control/commands/volumes/volumes.ts';
import { volumeInfo } from '../../../../../protocol/views/queries/volumes.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../../../sim/machine/host.ts';
import {
  command,
  deploy,
  heal,
  type Mesh,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../../scenario.ts';

const spec = serviceSpec('db', 1, {
  TaskTemplate: {
    ContainerSpec: { Image: 'db:1', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
  },
});

const WAYS = ['move', 'use', 'outage', 'partition'] as const;
type Way = (typeof WAYS)[number];

const writerOf = (mesh: Mesh): Host => mesh.hosts.find(({ engine }) => running(engine).length > 0)!;

/** Only a move takes the writes along. A restore on another host writes the same row as `volume use`. */
function changeHome(mesh: Mesh, way: Way, from: Host, to: Host): void {
  const others = mesh.hosts.filter((host) => host !== from);
  if (way === 'outage') cutPower(from);
  if (way === 'partition') split(mesh, [from], others);
  runFor(mesh, 15_000);
  to.engine.volumes.set('data', 0);
  if (way === 'move') command(mesh, from, { command: 'moveVolumes', moved: ['data'], host: to.id });
  else command(mesh, to, { command: 'useVolume', volume: 'data', host: to.name, isThere: true });
  runFor(mesh, 15_000);
  if (way === 'outage') boot(from);
  heal(mesh);
  atRest(mesh, 60_000);
  expect(writerOf(mesh).name).toBe(to.name);
}

function expectWarnings(home: Host, other: Host, hasOwnWrites: boolean): void {
  const state = stateOf(home);
  const volume = volumeInfo(state, 'data');
  const listed = copyText(volume, volume.copies.find(({ hostId }) => hostId === other.id)!);
  expect.soft(listed.includes('may have writes'), listed).toBe(hasOwnWrites);
  const advice = forgetVolume(state, { command: 'forgetVolume', volume: 'data', host: other.name })!.message;
  expect.soft(advice.includes(`shoal volume backup data --host ${other.name}`), advice).toBe(hasOwnWrites);
  if (hasOwnWrites) expect.soft(bestHostFor(state, 'data')).not.toBe(other.id);
}

it.each(WAYS)('the copy that is left by: %s, also after the volume has moved on', (way) => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 1), spec);
  atRest(mesh, 8_000);
  const first = writerOf(mesh);
  const [second, third] = mesh.hosts.filter((host) => host !== first) as [Host, Host];
  changeHome(mesh, way, first, second);
  expectWarnings(second, first, way !== 'move');
  changeHome(mesh, 'move', second, third);
  expectWarnings(third, first, way !== 'move');
  expectWarnings(third, second, false);
});
