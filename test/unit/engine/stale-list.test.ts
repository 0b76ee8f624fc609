/** Docker goes on listing a container as running if it has ended while the disk was full. */
import { expect, it } from 'vitest';
import { composeCounts } from '../../../agent/data/replace-compose/containers.ts';
import { BindMountLedger } from '../../../agent/drivers/engine/bind-mount-ledger.ts';
import { describeLostChains } from '../../../agent/drivers/engine/docker/chains-gone.ts';
import { type DockerApi, DockerFailed } from '../../../agent/drivers/engine/docker/connection.ts';
import { createDockerFreezer } from '../../../agent/drivers/engine/docker/freezes.ts';
import { dockerObserver } from '../../../agent/drivers/engine/docker/observe.ts';
import { findPortPublisher } from '../../../agent/drivers/engine/docker/port-taken.ts';
import { removeDockerVolume } from '../../../agent/drivers/engine/docker/volumes.ts';
import { listVolumeWriters } from '../../../agent/drivers/engine/docker/writers.ts';
import { ENGINE_TIMING as timing } from '../../../agent/drivers/engine/timing.ts';
import { HOST_ID_LABEL, MESH_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import { answering } from '../../engine/requests.ts';

const owner = { mesh: () => 'mesh', host: 'host' };
const Labels = { [MESH_ID_LABEL]: 'mesh', [HOST_ID_LABEL]: 'host' };
const LISTED = {
  Id: 'abc',
  Names: ['/db.1'],
  Image: 'db',
  State: 'running',
  Labels,
  Ports: [{ PublicPort: 5432 }],
  Mounts: [{ Type: 'volume', Name: 'data', RW: true }],
};

/** `truth`: the container's state, or the status with which Docker refuses to show it. */
function dockerWhere(truth: string | number): DockerApi {
  const call = answering(({ method, path }) => {
    if (path === '/containers/json') return [LISTED];
    if (method === 'POST') throw new DockerFailed('container is not running', 409);
    if (typeof truth === 'number') throw new DockerFailed('refused', truth);
    return { Id: 'abc', State: { Status: truth }, Config: { Labels }, HostConfig: {}, Mounts: [] };
  });
  return { call } as DockerApi;
}

it.each([
  ['exited', 0],
  [404, 0],
  ['running', 1],
  ['paused', 1],
  [500, 1],
])('if Docker answers %s about a listed container, its volume has %i writers', async (truth, count) => {
  expect(await listVolumeWriters(dockerWhere(truth), ['data'], timing.callMs)).toHaveLength(count);
});

it.each(['pause', 'stop'] as const)('a copy by %s leaves the ended container alone', async (means) => {
  const connection = dockerWhere('exited');
  const freezer = createDockerFreezer({
    connection,
    target: { url: 'unused' },
    observer: dockerObserver(connection, owner, timing.callMs),
    owner,
    timing,
    file: undefined,
    closing: new AbortController().signal,
  });
  await expect((await freezer.freeze('data', means)).check()).resolves.toBeUndefined();
});

it('its volume can be removed', async () => {
  const context = { connection: dockerWhere('exited'), owner, timing, book: new BindMountLedger(undefined) };
  await expect(removeDockerVolume(context, 'data')).resolves.toBeUndefined();
});

it('it holds no port, needs no firewall chain, and keeps no Compose project running', async () => {
  const docker = dockerWhere('exited');
  expect(await findPortPublisher(docker, { published: 5432, protocol: 'tcp' })).toBeNull();
  expect(await describeLostChains(docker, false)).toContain('no running container needs them');
  expect(await composeCounts(docker, 'shop')).toEqual({ running: 0, all: 1, tasks: 0 });
});
