/** Looks up the versions of a service by their numbers. */

import type { State } from '../../../base/state.ts';
import type { Generation } from '../../../rows/records/generation.ts';
import { releasesOf } from './list.ts';
import type { Release } from './record.ts';
import { versionsOf } from './versions.ts';

/** Also during a command, before the service has been read again. */
export const serviceVersions = ({ table }: State, id: string): Release[] =>
  versionsOf(releasesOf(table, id)?.all ?? []);

export const latestVersionNumber = ({ table }: State, id: string): number =>
  releasesOf(table, id)?.current.number ?? 0;

/** The number under which the history lists the version of each generation. */
export function versionNumbers(state: State, id: string): Map<Generation, number> {
  return new Map(
    serviceVersions(state, id).flatMap(({ generations, number }) =>
      generations.map((generation) => [generation, number] as const),
    ),
  );
}
