/** Finds specifications with a field group that is too large for a row. */

import { fieldGroupsOf } from '../../model/services/write.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import type { ChangeGuard } from './change.ts';
import { faultsPerService } from './change.ts';

export const rowSizeGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ spec }) =>
    [...fieldGroupsOf(spec)].map(([group, value]) =>
      rowSizeFault(state.config.tunables, group, { writes: Number.MAX_SAFE_INTEGER, value }),
    ),
  );
