/** The versions of Docker's API that the socket speaks. They do not depend on the engine behind it. */
import { DockerError } from './handler.ts';

export const NEWEST_DOCKER_API = 50;
export const OLDEST_DOCKER_API = 24;

/**
 * Splits `/v1.41/nodes` into the minor version and the path. A path without a version means the newest
 * version.
 */
export function splitApiVersion(whole: string): { version: number; path: string } {
  const [, given, path] = /^\/v([\d.]+)(\/.*)$/.exec(whole) ?? [];
  if (given === undefined || path === undefined) return { version: NEWEST_DOCKER_API, path: whole };
  const [major = 0, version = 0] = given.split('.').map(Number);
  if (major < 1 || (major === 1 && version < OLDEST_DOCKER_API))
    throw new DockerError(
      400,
      `client version ${given} is too old. Minimum supported API version is 1.${OLDEST_DOCKER_API}, please upgrade your client to a newer version`,
    );
  if (major > 1 || version > NEWEST_DOCKER_API)
    throw new DockerError(
      400,
      `client version ${given} is too new. Maximum supported API version is 1.${NEWEST_DOCKER_API}`,
    );
  return { version, path };
}
