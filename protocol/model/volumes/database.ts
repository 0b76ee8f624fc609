/** Recognizes the mounts that only one server may write (rules D9, D16). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isPathWithin } from '../../base/formats/folder.ts';
import { isDatabasePath } from './anonymous.ts';

/** The images of PostgreSQL 18 and later set `PGDATA` to this. */
const VERSIONED_FOLDER = /^\/var\/lib\/postgresql\/\d+(?:\/docker)?$/;
const SETS_FOLDER = 'PGDATA=';

/** PostgreSQL's lock does not reach into another container, so its folder counts at any path. */
export function isDatabaseMount({ TaskTemplate }: ServiceSpec, path: string): boolean {
  if (isDatabasePath(path) || VERSIONED_FOLDER.test(path)) return true;
  const entry = TaskTemplate.ContainerSpec.Env?.findLast((one) => one.startsWith(`${SETS_FOLDER}/`));
  return entry !== undefined && isPathWithin(cleanPath(entry.slice(SETS_FOLDER.length)), path);
}
