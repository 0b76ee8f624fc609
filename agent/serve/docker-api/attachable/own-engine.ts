/** Reaches the engine of this host for its plain containers on attachable networks. */

import pLimit from 'p-limit';
import { askEngine, type EngineCaller } from '../engine.ts';
import { assignedMeshAddress, type NetworkedContainer } from '../fleet/networks.ts';
import type { DockerRequest } from '../handler.ts';
import { NEWEST_DOCKER_API } from '../version.ts';

export type LocalEngine = Pick<DockerRequest, 'host' | 'engine'> & { version?: number };

export interface PlainContainer extends NetworkedContainer {
  Id: string;
}

const CALL_MS = 60_000;

/** A client that goes away does not end the call. Otherwise a container could be left half attached. */
export const localEngineCaller = ({ engine, version = NEWEST_DOCKER_API }: LocalEngine): EngineCaller => ({
  engine,
  version,
  gone: AbortSignal.timeout(CALL_MS),
});

/** Lists the containers, stopped ones too, by the address that the mesh has chosen for them. */
export async function containersByAddress(
  local: LocalEngine,
): Promise<Map<string | undefined, PlainContainer>> {
  const all = await askEngine<PlainContainer[]>(localEngineCaller(local), '/containers/json?all=1');
  return new Map(all.map((container) => [assignedMeshAddress(container), container]));
}

export const inspectLocalContainer = (
  local: LocalEngine,
  name: string,
): Promise<PlainContainer & { Name: string }> =>
  askEngine(localEngineCaller(local), `/containers/${encodeURIComponent(name)}/json`);

/**
 * Changes guests one after the other. Otherwise a guest whose container is still being created would count as
 * gone.
 */
export const inGuestQueue = pLimit(1);
