/** The health that is reported for a container while a fence pauses it, and afterwards (rule F8). */
import { expect, test } from 'vitest';
import type { DockerApi } from '../../../agent/drivers/engine/docker/connection.ts';
import { createDockerFreezer } from '../../../agent/drivers/engine/docker/freezes.ts';
import { dockerObserver } from '../../../agent/drivers/engine/docker/observe.ts';
import { ENGINE_TIMING } from '../../../agent/drivers/engine/timing.ts';
import { CONTAINER_NAME_LABEL, HOST_ID_LABEL, MESH_ID_LABEL } from '../../../protocol/base/formats/labels.ts';

const NAME = 'db.1';

const never = (): never => {
  throw new Error('nobody asks for this');
};

/** Answers as Docker does: a container is unhealthy from a pause until its next check. */
function dockerWith(health: string, isPaused: boolean): DockerApi {
  const now = { health, isPaused };
  const inspected = () => ({
    Id: 'abc',
    Name: `/${NAME}`,
    Image: 'db',
    State: {
      Status: now.isPaused ? 'paused' : 'running',
      Paused: now.isPaused,
      Health: { Status: now.health },
    },
    Config: { Labels: { [MESH_ID_LABEL]: 'mesh', [HOST_ID_LABEL]: 'host', [CONTAINER_NAME_LABEL]: NAME } },
    HostConfig: { PortBindings: {} },
    NetworkSettings: { Networks: {}, Ports: {} },
  });
  async function call<T>(what: string): Promise<T> {
    if (what.startsWith('pause')) Object.assign(now, { health: 'unhealthy', isPaused: true });
    if (what.startsWith('unpause')) now.isPaused = false;
    return inspected() as T;
  }
  return { call, open: never, hijack: never, close: never };
}

test.each([
  ['a healthy container', 'healthy', false, 'healthy'],
  ['a container that fails its check', 'unhealthy', false, 'unhealthy'],
  ['a container that an earlier agent has paused', 'unhealthy', true, 'healthy'],
])('%s keeps its health through a fence', async (_, health, isPaused, expected) => {
  const connection = dockerWith(health, isPaused);
  const owner = { mesh: () => 'mesh', host: 'host' };
  const observer = dockerObserver(connection, owner, ENGINE_TIMING.callMs);
  const closing = new AbortController().signal;
  const target = { url: 'unused' };
  const freezes = createDockerFreezer({
    connection,
    target,
    observer,
    owner,
    timing: ENGINE_TIMING,
    file: undefined,
    closing,
  });
  for (const isFrozen of [true, false]) {
    await freezes.fence(NAME, isFrozen);
    expect((await observer.ours(NAME)).health).toBe(expected);
  }
});
