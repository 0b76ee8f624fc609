/**
 * Finds new constraints that would leave a global service or a scheduled job without any host. Replicas need
 * no guard, since they run on until their successors have a host.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isGlobal, isStopped } from '../../model/services/read.ts';
import { scheduleOf } from '../../model/services/schedule.ts';
import { hostsMeetingConstraints } from '../../views/queries/platforms.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const noHostGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    if (!held || isStopped(held) || !(isGlobal(spec) || scheduleOf(spec.TaskTemplate))) return null;
    const hasHost = (one: ServiceSpec): boolean => hostsMeetingConstraints(state, one).length > 0;
    if (hasHost(spec) || !hasHost(held.spec)) return null;
    const constraints = spec.TaskTemplate.Placement?.Constraints ?? [];
    return `no host meets its new constraints (${constraints.join(', ')}), so it would no longer run anywhere: correct them, or label a host first`;
  });
