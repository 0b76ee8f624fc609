/** Finds the services whose containers a deploy renews. */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { jobKeepsOldConfigs } from '../../auction/jobs/job-files.ts';
import { isRunOnceJobDone } from '../../auction/jobs/once.ts';
import { isStateful, wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { slotsWhenStarted } from '../../auction/slots/slots.ts';
import { hasEndedBadly } from '../../auction/start-order/awaited.ts';
import type { DeployEffect } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { groupsChangeGeneration } from '../../base/wait/standing.ts';
import { isGlobal, replicasOf } from '../../model/services/parts.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import type { ChangeStep } from '../guards/change.ts';
import type { RecreatedServices } from './release.ts';
import { groupsToWrite } from './spec-rows.ts';

export const findRecreatedServices = (
  state: State,
  given: readonly ChangeStep[],
  found: RecreatedServices['found'],
): RecreatedServices => ({
  names: new Set(
    given.flatMap(({ held, spec }) =>
      held && groupsChangeGeneration(groupsToWrite(state, held.id, spec)) ? spec.Name : [],
    ),
  ),
  added: new Set(given.flatMap(({ held, spec }) => (held ? [] : spec.Name))),
  specs: given.map(({ spec }) => spec),
  since: state.meta.hlc,
  found,
});

/** Raises `ForceUpdate`, unless the specification replaces the containers anyway. */
export function withNewContainers(state: State, held: Service, spec: ServiceSpec): ServiceSpec {
  if (groupsChangeGeneration(groupsToWrite(state, held.id, spec))) return spec;
  const { TaskTemplate } = spec;
  return { ...spec, TaskTemplate: { ...TaskTemplate, ForceUpdate: (TaskTemplate.ForceUpdate ?? 0) + 1 } };
}

/** Tells whether new containers of a service run a job again, or restart a service with data. */
export function rerunOrRestartEffect(
  state: State,
  held: Service,
  spec = held.spec,
): DeployEffect['kind'] | undefined {
  if (held.schedule || (!isGlobal(spec) && replicasOf(spec) === 0)) return undefined;
  if (isRunOnceJobDone(state, held, spec)) return undefined;
  if (isDeployJob(state, held) || jobKeepsOldConfigs(state, held)) return 'rerun';
  const hasData = isStateful(state, held) || writesData(held);
  return hasData && !isStopped(held) ? 'restart' : undefined;
}

export const hasFailedTask = (state: State, service: Service): boolean =>
  slotsWhenStarted(state, service).some((slot) =>
    wantedVersionClaims(state, service, slot).some(({ body }) => hasEndedBadly(body)),
  );
