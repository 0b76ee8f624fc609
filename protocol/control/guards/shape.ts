/** Finds specifications that other hosts could not read. */

import { checkStoredSpec } from '../../model/services/check.ts';
import type { ChangeGuard } from './change.ts';
import { unprefixedFaultsPerService } from './change.ts';

export const specShapeGuard: ChangeGuard = (_state, change) =>
  unprefixedFaultsPerService(change, ({ spec, part }) => {
    const checked = checkStoredSpec(spec);
    if (!('why' in checked)) return null;
    if (part !== 'labels' && part !== 'lock') return checked.why;
    return `the domains of ${spec.Name} would have over 4096 characters together: use a wildcard`;
  });
