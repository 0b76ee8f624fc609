/** Finds folders whose files a rollback cannot take back, since the containers mount them directly (rule D6). */

import { sameValue } from '../../base/wire/same.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { usesOf } from '../../model/files/uses.ts';
import { readVersion } from '../../model/objects/files/versions.ts';
import { type Guard, namedFaultsOfEach } from './change.ts';

export const keptFolders: Guard = (state, change) =>
  namedFaultsOfEach(change, ({ held, spec }) =>
    usesOf(spec).map(({ id, name }) => {
      const origin = readVersion(state.table, id)?.origin;
      const present = held && usesOf(held.spec).find((use) => use.name === name);
      if (!origin || !present || present.id === id) return null;
      if (!sameValue(readVersion(state.table, present.id)?.origin, origin)) return null;
      return `${origin.path} on ${hostName(state, origin.host)} has changed since that version, and a rollback does not restore its files: restore them yourself`;
    }),
  );
