/** Finds a port or a network by which visitors would get round a service's access rule (rule E17). */

import { bypassOf } from '../../network/domains/access/guards.ts';
import type { Guard } from './change.ts';
import { faultsOfEach } from './change.ts';

export const bypass: Guard = (_state, change) => faultsOfEach(change, ({ spec }) => bypassOf(spec));
