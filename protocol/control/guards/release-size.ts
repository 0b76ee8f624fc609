/**
 * Finds releases that are too large to wait for their dependencies, since a pending release is stored in one
 * row (rule C27).
 */

import { DEPENDS_ON_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { NEXT_RELEASE_GROUP } from '../../model/services/next-release.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import type { ChangeGuard } from './change.ts';
import { type ChangeStep, unprefixedFaultsPerService } from './change.ts';

/** Room for the hosts that have the release's new volumes, and for the caller's name. */
const FOUND_BYTES = 2_000;

export const releaseSizeGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, (step) => faultOf(state, step));

function faultOf(state: State, { held, spec }: ChangeStep): string | null {
  const order = spec.Labels?.[DEPENDS_ON_LABEL];
  if (!held || order === undefined) return null;
  const room = { spec, awaits: ' '.repeat(4 * order.length + FOUND_BYTES) };
  const misfit = rowSizeFault(state.config.tunables, NEXT_RELEASE_GROUP, room);
  return (
    misfit && `service ${spec.Name} is too large for depends_on (${misfit}): move long values into a config`
  );
}
