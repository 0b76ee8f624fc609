/**
 * Finds folders whose files a rollback cannot restore, since versions stored by 0.5 mount the host's folder
 * itself (rule D6).
 */

import { hostName } from '../../membership/verdict/view.ts';
import { fileUses } from '../../model/files/uses.ts';
import { readFileVersion } from '../../model/objects/files/versions.ts';
import { storedFileOrigins } from '../../model/services/origins.ts';
import { type ChangeGuard, unprefixedFaultsPerService } from './change.ts';

export const folderRollbackGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, ({ held, spec }) =>
    fileUses(spec).map(({ id }) => {
      const origin = readFileVersion(state.table, id)?.origin;
      if (!origin || !held || fileUses(held.spec).some((use) => use.id === id)) return null;
      if (storedFileOrigins(state.table, held.id)) return null;
      return `that version mounts ${origin.path} on ${hostName(state, origin.host)} as it is now, since a rollback does not restore its files: restore them yourself`;
    }),
  );
