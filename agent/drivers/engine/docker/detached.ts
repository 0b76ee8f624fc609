/**
 * Starts a program so that it outlives the agent: as a process, or as a container if the agent runs in one.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { resetOomScore } from '../../../base/system/oom.ts';
import { type DockerApi, nullIf404 } from './connection.ts';
import { createHelperContainer } from './log-limit.ts';

/** `args`: the arguments of Node. `name`: the beginning of the container's name. */
export async function launchDetached(
  connection: DockerApi,
  name: string,
  args: string[],
  ms: number,
): Promise<void> {
  const own = await findAgentContainer(connection, ms);
  if (!own) {
    const child = spawn(process.execPath, args, { detached: true, stdio: 'ignore', cwd: '/' });
    resetOomScore(child).unref();
    await once(child, 'spawn');
    return;
  }
  const body = {
    Image: own.Image,
    Entrypoint: [process.execPath, ...args],
    HostConfig: { VolumesFrom: [own.Id], NetworkMode: 'none', AutoRemove: true },
  };
  const id = await createHelperContainer(connection, `${name}-${Date.now().toString(36)}`, body, ms);
  await connection.call('start a container', ms, (docker) => docker.getContainer(id).start());
}

/**
 * Returns the container of this engine that the agent runs in, or null. Docker mounts /etc/hostname from a
 * folder that is named after the container's id.
 */
export async function findAgentContainer(
  connection: DockerApi,
  ms: number,
): Promise<{ Id: string; Image: string } | null> {
  const id = /\/([0-9a-f]{64})\/hostname \/etc\/hostname /.exec(
    readFileSync('/proc/self/mountinfo', 'utf8'),
  )?.[1];
  if (id === undefined) return null;
  return connection
    .call<{ Id: string; Image: string }>('inspect a container', ms, (docker) =>
      docker.getContainer(id).inspect(),
    )
    .catch(nullIf404);
}
