/** Reaches the engine of this host for its plain containers on attachable networks. */
import { askEngine, type EngineCaller } from '../engine.ts';
import { chosenAddress, type Networked } from '../fleet/networks.ts';
import type { DockerRequest } from '../handler.ts';
import { NEWEST } from '../version.ts';

export type Local = Pick<DockerRequest, 'host' | 'engine'> & { version?: number };

export interface Plain extends Networked {
  Id: string;
}

const CALL_MS = 60_000;

/** A client that goes away does not end the call. Otherwise a container could be left half attached. */
export const callerOf = ({ engine, version = NEWEST }: Local): EngineCaller => ({
  engine,
  version,
  gone: AbortSignal.timeout(CALL_MS),
});

/** Lists the containers, stopped ones too, by the address that the mesh has chosen for them. */
export async function byAddress(local: Local): Promise<Map<string | undefined, Plain>> {
  const all = await askEngine<Plain[]>(callerOf(local), '/containers/json?all=1');
  return new Map(all.map((container) => [chosenAddress(container), container]));
}

export const inspected = (local: Local, name: string): Promise<Plain & { Name: string }> =>
  askEngine(callerOf(local), `/containers/${encodeURIComponent(name)}/json`);

let last: Promise<unknown> = Promise.resolve();

/** Changes guests one after the other. Otherwise a guest whose container is still being created would count as gone. */
export function inTurn<T>(step: () => Promise<T>): Promise<T> {
  const done = last.then(step);
  last = done.catch(() => undefined);
  return done;
}
