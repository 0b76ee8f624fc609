/** Finds specifications with a field group that is too large for a row, or whose settings together are. */

import { DEPENDS_ON_LABEL } from '../../base/formats/service-labels.ts';
import { fieldGroupsOf } from '../../model/services/write.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import type { ChangeGuard } from './change.ts';
import { faultsPerService } from './change.ts';

/** Room for what a release stores besides its settings (rule C90). */
const RELEASE_BYTES = 12_000;

export const rowSizeGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ spec }) => {
    const faultOf = (group: string, value: unknown): string | null =>
      rowSizeFault(state.config.tunables, group, { writes: Number.MAX_SAFE_INTEGER, value });
    const faults = [...fieldGroupsOf(spec)].flatMap(([group, value]) => faultOf(group, value) ?? []);
    const awaits = 4 * (spec.Labels?.[DEPENDS_ON_LABEL]?.length ?? 0);
    const isTooLarge = faultOf('', [{ ...spec, TaskTemplate: null }, ' '.repeat(RELEASE_BYTES + awaits)]);
    if (faults.length > 0 || !isTooLarge) return faults;
    const most = Math.floor((state.config.tunables.maxBodyBytes - RELEASE_BYTES) / 1_000);
    return `its labels, ports and networks together have more than ${most} KB: move long labels into a config`;
  });
