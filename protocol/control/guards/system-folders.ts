/** Finds a writable system path that does not count as data, and so ties its task to no host. */

import { isOneOff } from '../../model/services/read.ts';
import { unlistedDataPaths } from '../../model/volumes/folders.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const systemFolderGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ spec }) =>
    (isOneOff({ spec }) ? [] : unlistedDataPaths(spec)).map(
      (path) =>
        `the system path ${path} does not count as data, so a new task may start without its files. If the service only reads it, add :ro. Otherwise add \`x-shoal: {data: true}\` to the mount, and run all tasks that mount it on one host`,
    ),
  );
