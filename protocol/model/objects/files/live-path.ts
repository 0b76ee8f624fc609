/** Tells whether this host mounts a project's folder in place of its copy (rule D6). */

import type { State } from '../../../base/state.ts';
import { cloneOf } from '../../services/options/clone.ts';
import type { Service } from '../../services/read.ts';
import { readVersion } from './versions.ts';

/** Returns the folder that a new container of the service mounts for this version of a file. */
export function livePathOf({ table, self }: State, { spec }: Service, id: string): string | undefined {
  const origin = readVersion(table, id)?.origin;
  return origin?.host === self && cloneOf(spec) === undefined ? origin.path : undefined;
}
