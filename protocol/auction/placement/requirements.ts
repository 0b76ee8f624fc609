/**
 * Finds out which host requirements of services this host lacks: files, devices, runtimes, processors. Other
 * hosts read the result in the host record, so a task goes at once to a host that meets its requirements
 * (rule C30).
 */

import type { EngineEvent, HostRequirement } from '../../base/engine.ts';
import { requestFromEngine, type State } from '../../base/state.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import type { Service } from '../../model/services/read.ts';
import type { TaskRequest } from '../filters/filter.ts';
import { reportImagePresence } from '../images/reports.ts';
import { serviceAtGeneration } from '../slots/rollout-rows.ts';

/**
 * Returns whether this host has all that a task and its required followers need; null: its engine has not
 * answered yet.
 */
export function meetsRequirements(state: State, task: Pick<TaskRequest, 'requirements' | 'required'>) {
  const requirements = [...new Set([task, ...(task.required ?? [])].flatMap((one) => one.requirements))];
  const { known, asked } = state.local.requirements;
  const unknown = requirements.filter((requirement) => !known.has(requirement));
  const unasked = unknown.filter((requirement) => !asked.has(requirement));
  look(state, unasked);
  return unknown.length > 0 ? null : requirements.every((requirement) => known.get(requirement));
}

function look(state: State, requirements: HostRequirement[]): void {
  if (requirements.length === 0) return;
  for (const requirement of requirements) state.local.requirements.asked.add(requirement);
  requestFromEngine(state, requirements.join(), { op: 'look', requirements });
}

export function onRequirementsChecked(
  state: State,
  { requirements, missing, empty: found = [] }: Extract<EngineEvent, { event: 'looked' }>,
): void {
  const { known, empty, asked } = state.local.requirements;
  for (const requirement of requirements) {
    asked.delete(requirement);
    const isHere = !missing.includes(requirement);
    if (requirement.startsWith('image:')) {
      reportImagePresence(state, requirement.slice('image:'.length), isHere);
      continue;
    }
    const isEmpty = found.includes(requirement);
    if (known.get(requirement) === isHere && empty.has(requirement) === isEmpty) continue;
    if (isEmpty) empty.add(requirement);
    else empty.delete(requirement);
    known.set(requirement, isHere);
    // Evaluate all services again, since those that waited for this answer may be marked as idle.
    state.atRest.clear();
    state.dirty.all = true;
  }
  publishHost(state);
}

/**
 * The last version that worked may start again, so its requirements count until the update is complete
 * (rule C75).
 */
function requirementsInUse(state: State, service: Service): HostRequirement[] {
  const earlier = serviceAtGeneration(state, service, service.fallback?.generations.at(-1) ?? null);
  return [...service.requirements, ...earlier.requirements];
}

/**
 * Checks the requirements again, since devices get plugged in and files get copied. Forgets requirements that
 * no service has any more.
 */
export function recheckRequirements(state: State): void {
  const { local, now } = state;
  const { known, empty, asked } = local.requirements;
  if (now < local.requirements.lookAt || known.size === 0 || asked.size > 0) return;
  local.requirements.lookAt = now + state.config.tunables.lookAgainMs;
  const wanted = new Set(
    [...state.services.values()].flatMap((service) => requirementsInUse(state, service)),
  );
  for (const requirement of known.keys()) if (!wanted.has(requirement)) known.delete(requirement);
  for (const requirement of empty) if (!wanted.has(requirement)) empty.delete(requirement);
  publishHost(state);
  look(state, [...wanted]);
}
