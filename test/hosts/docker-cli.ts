// Runs the docker commands of this machine with the agent of a host.
import { existsSync } from 'node:fs';
import type { Bed } from './bed.ts';
import type { Container } from './containers.ts';
import { HEAL_MS, ok, type Result, type RunOptions, run, until } from './run.ts';
import type { Host } from './state.ts';

/** Debian's command, and a newer one if the machine has it. */
export const DOCKER_CLIS = ['/usr/local/bin/docker', '/usr/bin/docker'].filter(existsSync);

export type DockerOptions = RunOptions & { cli?: string };

export const dockerEnv = ({ shoalSocket, dir }: Host): Record<string, string> => ({
  DOCKER_HOST: `unix://${shoalSocket}`,
  DOCKER_CONFIG: `${dir}/docker-config`,
});

export const dockerAt = (
  host: Host,
  args: string[],
  { cli = 'docker', ...options }: DockerOptions = {},
): Promise<Result> => run([cli, ...args], { ...options, env: { ...dockerEnv(host), ...options.env } });

/** Runs docker with the socket that a container has at `path`, which must hold no link. */
export async function dockerIn(
  bed: Bed,
  { host, id }: Container,
  path: string,
  ...args: string[]
): Promise<string> {
  const pid = ok(await bed.docker(host, 'inspect', '--format', '{{.State.Pid}}', id));
  return ok(await bed.exec(host, ['docker', '--host', `unix:///proc/${pid}/root${path}`, ...args]));
}

/** These arguments print `shoal` if the socket is the mesh's. */
export const PLATFORM = ['version', '--format', '{{.Server.Platform.Name}}'];

/**
 * Runs a command for a container that exists, until its host is reached. On a busy machine a live host may
 * answer too late.
 */
export async function reaching(command: () => Promise<Result>): Promise<Result> {
  let said = '';
  return until('', HEAL_MS, async () => {
    const result = await command();
    said = result.stdout + result.stderr;
    return /cannot be queried|does not answer, and may also have|No such|received 502|Bad Gateway/i.test(said)
      ? null
      : result;
  }).catch((cause) => Promise.reject(new Error(`the host was not reached: ${said}`, { cause })));
}
