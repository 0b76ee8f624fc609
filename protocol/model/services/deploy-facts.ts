/**
 * What deploys remember about a service beside its specification, so that the next one can tell what somebody
 * has changed. Writing these groups replaces no container, and is no change of the service.
 */

import { readIfValid, type Validator } from '../../base/wire/shape.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';

// Hosts report no events for groups that begin with `Former.`.
export const UNSENT_SETTINGS_GROUP = 'Former.unsent';
export const NEWER_IMAGE_GROUP = 'Former.newer-image';
export const SET_VARIABLES_GROUP = 'Former.variables';
export const FILLED_PLACES_GROUP = 'Former.filled';
export const WRITTEN_PATHS_GROUP = 'Former.paths';
export const FILE_PORTS_GROUP = 'Former.file-ports';
export const SKIPPED_DEPENDENCIES_GROUP = 'Former.skipped';
export const NEEDED_FOLDERS_GROUP = 'Former.needed-folders';

export const DEPLOY_FACT_GROUPS = [
  UNSENT_SETTINGS_GROUP,
  NEWER_IMAGE_GROUP,
  SET_VARIABLES_GROUP,
  FILLED_PLACES_GROUP,
  WRITTEN_PATHS_GROUP,
  FILE_PORTS_GROUP,
  SKIPPED_DEPENDENCIES_GROUP,
  NEEDED_FOLDERS_GROUP,
];

export function readDeployFact<T>(
  table: Table,
  id: string,
  group: string,
  shape: Validator<T>,
): T | undefined {
  const value = latestEntry(table, 'service', id, group)?.body.value;
  return value ? readIfValid(shape, value, group) : undefined;
}
