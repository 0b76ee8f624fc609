/** A rollback takes networks and aliases away last, as a deploy does (rule C91). */

import type { UnfinishedDeploy } from '../../../base/contract/results.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { meshLevel, SINCE_0_8 } from '../../../membership/verdict/level.ts';
import { hasDeferredRemovals, NO_REMOVALS, readDeferredRemovals } from '../../../model/services/deferred.ts';
import type { Service } from '../../../model/services/read.ts';
import { specOfTask } from '../../../model/services/releases.ts';
import { servingClaims } from '../../../network/domains/served.ts';
import { writeDeployDeferral } from '../../change/defer.ts';
import { deferNetworkRemovals } from '../../change/kept-parts.ts';
import type { ChangeStep } from '../../guards/change.ts';

type ReturningService = ChangeStep & { held: Service };

/**
 * Call this once the rollback is written. `affected` are the services that its second request would clear.
 * Returns undefined if the rollback needs no such request.
 */
export function keepNetworksForNewerTasks(
  state: State,
  steps: readonly ReturningService[],
  affected: readonly Service[],
  waits = false,
): UnfinishedDeploy | undefined {
  const stack = steps[0]?.held.stack;
  if (!stack || meshLevel(state) < SINCE_0_8.level) return undefined;
  // That request must not end what a failed deploy still keeps for the tasks before it.
  if (affected.some((service) => keepsSomething(state, service))) return undefined;
  const updating = steps.filter((step) => hasNewerTask(state, step));
  if (updating.length === 0) return undefined;
  const networksOf = deferNetworkRemovals({ origin: 'rollback', services: steps, stack }, updating, waits);
  const removals = new Map(steps.map((step) => [step.held, networksOf(step, NO_REMOVALS)]));
  return writeDeployDeferral(state, { removals, awaits: updating.map(({ spec }) => spec.Name) });
}

const keepsSomething = ({ table }: State, { id }: Service): boolean =>
  hasDeferredRemovals(readDeferredRemovals(table, id) ?? NO_REMOVALS);

const hasNewerTask = (state: State, { held, spec }: ReturningService): boolean =>
  servingClaims(state, held).some(
    ({ row }) => !sameValue(specOfTask(state.table, held, row.group).TaskTemplate, spec.TaskTemplate),
  );
