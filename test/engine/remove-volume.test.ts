/**
 * The Docker driver's removal of a volume whose ended container is being removed too, against an engine with
 * fixed answers.
 */

import { expect, it } from 'vitest';
import { BindMountLedger } from '../../agent/drivers/engine/bind-mount-ledger.ts';
import { type DockerApi, DockerFailed } from '../../agent/drivers/engine/docker/connection.ts';
import { removeDockerVolume } from '../../agent/drivers/engine/docker/volumes.ts';
import { VolumeInUse } from '../../agent/drivers/engine/engine.ts';
import { ENGINE_TIMING } from '../../agent/drivers/engine/timing.ts';
import { HOST_ID_LABEL, MESH_ID_LABEL } from '../../protocol/base/formats/labels.ts';

const Labels = { [MESH_ID_LABEL]: 'mesh', [HOST_ID_LABEL]: 'host' };

/** Lets one call fail, and returns the last call that was made. */
async function lastCall(failing: string, status: number): Promise<string> {
  let last = '';
  async function call(what: string): Promise<unknown> {
    last = what;
    if (what === failing) throw new DockerFailed('refused', status);
    if (what === 'list containers') return [{ Id: '527e', Names: ['/db.1'], State: 'exited', Labels }];
    return { Id: '527e', Config: { Labels }, HostConfig: {}, Mounts: [] };
  }
  const [connection, owner] = [{ call } as unknown as DockerApi, { mesh: () => 'mesh', host: 'host' }];
  await removeDockerVolume(
    { connection, owner, timing: ENGINE_TIMING, book: new BindMountLedger(undefined) },
    'data',
  );
  return last;
}

it('goes on if the container is gone, and can be tried again while it is going', async () => {
  expect(await lastCall('show a container', 404)).toBe('remove volume data');
  await expect(lastCall('remove container db.1', 409)).rejects.toThrow(VolumeInUse);
});
