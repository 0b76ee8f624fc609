/** Finds folders whose files a rollback cannot restore, since versions stored by 0.5 mount the host's folder itself (rule D6). */

import { hostName } from '../../membership/verdict/view.ts';
import { usesOf } from '../../model/files/uses.ts';
import { readVersion } from '../../model/objects/files/versions.ts';
import { storedOrigins } from '../../model/services/origins.ts';
import { type Guard, namedFaultsOfEach } from './change.ts';

export const keptFolders: Guard = (state, change) =>
  namedFaultsOfEach(change, ({ held, spec }) =>
    usesOf(spec).map(({ id }) => {
      const origin = readVersion(state.table, id)?.origin;
      if (!origin || !held || usesOf(held.spec).some((use) => use.id === id)) return null;
      if (storedOrigins(state.table, held.id)) return null;
      return `that version mounts ${origin.path} on ${hostName(state, origin.host)} as it is now, since a rollback does not restore its files: restore them yourself`;
    }),
  );
