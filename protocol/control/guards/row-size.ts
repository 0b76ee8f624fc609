/** Finds specifications with a field group that is too large for a row. */

import { groupsOf } from '../../model/services/write.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import type { Guard } from './change.ts';
import { faultsOfEach } from './change.ts';

export const rowSize: Guard = (state, change) =>
  faultsOfEach(change, ({ spec }) =>
    [...groupsOf(spec)].map(([group, value]) =>
      rowSizeFault(state.config.tunables, group, { writes: Number.MAX_SAFE_INTEGER, value }),
    ),
  );
