/**
 * Finds a name that two stacks share. The service `x_db` of `shop` and `db` of `shop_x` would replace each
 * other's containers.
 */

import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { ChangeGuard } from './change.ts';
import { unprefixedFaultsPerService } from './change.ts';

export const stackNameClashGuard: ChangeGuard = (_state, change) =>
  unprefixedFaultsPerService(change, ({ held, spec }) => {
    const stack = spec.Labels?.[STACK_LABEL];
    if (!held?.stack || stack === undefined || held.stack === stack) return null;
    return `service ${spec.Name} belongs to the stack ${held.stack}: give the service or the stack ${stack} another name`;
  });
