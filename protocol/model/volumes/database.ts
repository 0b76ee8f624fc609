/** Recognizes the mounts that only one server may write (rules D9, D16). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isPathWithin } from '../../base/formats/folder.ts';
import { checkedMountsOf } from '../services/options/mounts.ts';
import { isDatabasePath } from './anonymous.ts';

/** The images of PostgreSQL 18 and later set `PGDATA` to this. */
const VERSIONED_FOLDER = /^\/var\/lib\/postgresql\/\d+(?:\/docker)?$/;
const SETS_FOLDER = 'PGDATA=';

/** Returns the rest of `PGDATA` after this path, unless it lies elsewhere or in a mount further inside. */
function postgresFolderIn({ TaskTemplate }: ServiceSpec, path: string): string | undefined {
  const entry = TaskTemplate.ContainerSpec.Env?.findLast((one) => one.startsWith(`${SETS_FOLDER}/`));
  if (entry === undefined) return undefined;
  const folder = cleanPath(entry.slice(SETS_FOLDER.length));
  const isFurtherInside = checkedMountsOf(TaskTemplate)
    .map(({ Target }) => cleanPath(Target))
    .some((other) => other.length > path.length && isPathWithin(folder, other));
  return isPathWithin(folder, path) && !isFurtherInside ? folder.slice(path.length) : undefined;
}

/** PostgreSQL's lock does not reach into another container, so its folder counts at any path. */
export const isDatabaseMount = (spec: ServiceSpec, path: string): boolean =>
  isDatabasePath(path) || VERSIONED_FOLDER.test(path) || postgresFolderIn(spec, path) !== undefined;

function databaseFolderIn(spec: ServiceSpec, source: string): string | undefined {
  for (const mount of checkedMountsOf(spec.TaskTemplate)) {
    const path = cleanPath(mount.Target);
    if (mount.Type === 'tmpfs' || mount.Source !== source || !isDatabaseMount(spec, path)) continue;
    const subpath = (mount.Type === 'volume' && mount.VolumeOptions?.Subpath) || '';
    return cleanPath(`/${subpath}/${postgresFolderIn(spec, path) ?? ''}`);
  }
  return undefined;
}

/** True if `subpath` or `PGDATA` gives each of two servers a folder of its own in this volume. */
export function areDatabasesApart(one: ServiceSpec, other: ServiceSpec, source: string): boolean {
  const [first, second] = [databaseFolderIn(one, source), databaseFolderIn(other, source)];
  if (first === undefined || second === undefined) return false;
  return !isPathWithin(first, second) && !isPathWithin(second, first);
}
