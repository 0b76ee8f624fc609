/** Gives handlers access to the core, and turns the core's failures into Swarm's errors. */
import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import { httpStatus } from '../../../../protocol/base/failures/errors.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { isFailure } from '../../../../protocol/model/services/find.ts';
import { ApiError } from '../../../base/api-error.ts';
import type { Core } from '../../../loop/core.ts';
import { runAuthorizedCommand } from '../../requests/handler.ts';
import { DockerError, type DockerParts, type DockerRequest } from '../handler.ts';

const NO_MEMBER =
  'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.';

export function requireSwarmMember({ host }: DockerRequest): Core & DockerParts {
  if (host.member) return host.member;
  throw new DockerError(503, host.notice ?? NO_MEMBER);
}

/** Statuses in which Swarm differs from shoal's own API. */
const STATUSES: Partial<Record<Failure['code'], number>> = { STALE_VERSION: 500, NOT_ALLOWED: 503 };

export const toSwarmError = ({ code, message }: Failure): DockerError =>
  new DockerError(STATUSES[code] ?? httpStatus(code), message);

export function orSwarmError<T>(result: T | Failure): T {
  if (isFailure(result)) throw toSwarmError(result);
  return result;
}

/** Reads the state. Throws if the query returns a failure. */
export const readSwarm = <T>(request: DockerRequest, query: (state: State) => T | Failure): T =>
  orSwarmError(requireSwarmMember(request).loop.read(query));

/** Runs a command, and waits until it is stored. */
export async function swarmCommand<T>(request: DockerRequest, wanted: Command): Promise<T> {
  requireSwarmMember(request);
  try {
    return (await runAuthorizedCommand<T>(request, wanted)).data;
  } catch (error) {
    throw error instanceof ApiError ? toSwarmError(error.failure) : error;
  }
}
