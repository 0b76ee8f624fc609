/** Finds a port or a network by which visitors would get round a service's access rule (rule E17). */

import { ruleBypassFault } from '../../network/domains/access/guards.ts';
import type { ChangeGuard } from './change.ts';
import { faultsPerService } from './change.ts';

export const accessBypassGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ spec }) => ruleBypassFault(spec));
