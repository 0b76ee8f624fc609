/** Finds specifications that other hosts could not read. */

import { checkStored } from '../../model/services/check.ts';
import type { Guard } from './change.ts';
import { namedFaultsOfEach } from './change.ts';

export const shape: Guard = (_state, change) =>
  namedFaultsOfEach(change, ({ spec, part }) => {
    const checked = checkStored(spec);
    if (!('why' in checked)) return null;
    if (part !== 'labels' && part !== 'lock') return checked.why;
    return `the domains of ${spec.Name} would have over 4096 characters together: use a wildcard`;
  });
