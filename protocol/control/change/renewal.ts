/** Finds the services whose containers a deploy renews. */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { keepsFiles } from '../../auction/jobs/job-files.ts';
import { hasSucceededOnce } from '../../auction/jobs/once.ts';
import { keepsData, wantedClaims } from '../../auction/slots/rollout-rows.ts';
import { lastingSlots } from '../../auction/slots/slots.ts';
import { hasEndedBadly } from '../../auction/start-order/awaited.ts';
import type { DeployEffect } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { makesVersion } from '../../base/wait/standing.ts';
import { isGlobal, replicasOf } from '../../model/services/parts.ts';
import { isAtStop, type Service } from '../../model/services/read.ts';
import { writesData } from '../../model/volumes/of-slot.ts';
import type { Step } from '../guards/change.ts';
import type { Renewal } from './release.ts';
import { groupsToWrite } from './spec-rows.ts';

export const renewalOf = (state: State, given: readonly Step[], found: Renewal['found']): Renewal => ({
  names: new Set(
    given.flatMap(({ held, spec }) =>
      held && makesVersion(groupsToWrite(state, held.id, spec)) ? spec.Name : [],
    ),
  ),
  added: new Set(given.flatMap(({ held, spec }) => (held ? [] : spec.Name))),
  specs: given.map(({ spec }) => spec),
  since: state.meta.hlc,
  found,
});

/** Raises `ForceUpdate`, unless the specification replaces the containers anyway. */
export function renewed(state: State, held: Service, spec: ServiceSpec): ServiceSpec {
  if (makesVersion(groupsToWrite(state, held.id, spec))) return spec;
  const { TaskTemplate } = spec;
  return { ...spec, TaskTemplate: { ...TaskTemplate, ForceUpdate: (TaskTemplate.ForceUpdate ?? 0) + 1 } };
}

/** Tells whether new containers of a service run a job again, or restart a service with data. */
export function renewalEffect(
  state: State,
  held: Service,
  spec = held.spec,
): DeployEffect['kind'] | undefined {
  if (held.schedule || (!isGlobal(spec) && replicasOf(spec) === 0)) return undefined;
  if (hasSucceededOnce(state, held, spec)) return undefined;
  if (runsToEnd(state, held) || keepsFiles(state, held)) return 'rerun';
  const hasData = keepsData(state, held) || writesData(held);
  return hasData && !isAtStop(held) ? 'restart' : undefined;
}

export const hasFailedTask = (state: State, service: Service): boolean =>
  lastingSlots(state, service).some((slot) =>
    wantedClaims(state, service, slot).some(({ body }) => hasEndedBadly(body)),
  );
