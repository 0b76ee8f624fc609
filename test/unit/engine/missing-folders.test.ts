/** The Docker driver calls a folder missing only if it sees the engine's own disks (rule D6). */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DockerFailed } from '../../../agent/drivers/engine/docker/connection.ts';
import { dockerBindMounts } from '../../../agent/drivers/engine/docker/folders.ts';
import type { ContainerStartContext } from '../../../agent/drivers/engine/docker/start.ts';
import { ENGINE_TIMING as timing } from '../../../agent/drivers/engine/timing.ts';
import { answering } from '../../engine/requests.ts';

const ABSENT = join(tmpdir(), 'shoal-no-such-folder', 'data');

const call = answering(({ path }) => {
  if (path === '/containers/json') return [];
  throw new DockerFailed('no such container', 404);
});

async function missingAt(target: object = { socketPath: '/run/docker.sock' }) {
  const starter = { connection: { call }, timing, target } as ContainerStartContext;
  return (await dockerBindMounts(starter).find([tmpdir(), ABSENT], [])).missing;
}

it('names the paths that its host lacks', async () => {
  expect(await missingAt()).toEqual([ABSENT]);
});

it('names none if it reaches the engine over the network', async () => {
  expect(await missingAt({ host: '127.0.0.1', port: 2375 })).toBeUndefined();
});
