/**
 * Finds the mounts for which a service got a copy of the client's files so far, and now gets the folder of
 * its host (rule D6).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import type { State } from '../../base/state.ts';
import { fileMountPlans } from '../../model/files/uses.ts';
import { followedWriterFolders, readOnlyBindsOf } from '../../model/services/read-folders.ts';
import type { ChangeStep } from '../guards/change.ts';

/** Returns the sources of those mounts. */
export function formerlyCopiedPaths(held: ServiceSpec | undefined, spec: ServiceSpec): string[] {
  const copied = held ? fileMountPlans(held).map(({ target }) => cleanPath(target)) : [];
  const replacing = readOnlyBindsOf(spec).filter(({ Target }) => copied.includes(cleanPath(Target)));
  return replacing.map(({ Source }) => Source);
}

export function copyToBindNotes(_state: State, { held, spec }: ChangeStep): string[] {
  const isFollower = followedWriterFolders(spec).length > 0;
  const how = isFollower ? ', and run on the host of the service that writes there' : ' from their host';
  return formerlyCopiedPaths(held?.spec, spec).map(
    (path) => `${spec.Name}: its tasks no longer get a copy of ${path}: they now mount it directly${how}`,
  );
}
