/** Finds images whose name Docker would refuse. */

import { checkImage } from '../../model/services/check.ts';
import type { Guard } from './change.ts';
import { namedFaultsOfEach } from './change.ts';

export const imageName: Guard = (_state, change) => namedFaultsOfEach(change, ({ spec }) => checkImage(spec));
