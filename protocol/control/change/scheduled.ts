/** Finds the jobs of a deploy that must succeed before a scheduled job takes its new version (rule C27). */

import type { Dependency } from '../../base/contract/services.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { SCHEDULE_LABEL, STOPPED_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { declaredDependencies } from '../../model/services/parts.ts';
import { isStopped, type Service } from '../../model/services/read.ts';

const hasSchedule = (spec: ServiceSpec): boolean =>
  spec.TaskTemplate.ContainerSpec.Labels?.[SCHEDULE_LABEL] !== undefined;

/** True if the job runs on a schedule both before and after the change. */
export const staysScheduledJob = (held: Service, spec: ServiceSpec): boolean =>
  hasSchedule(held.spec) &&
  hasSchedule(spec) &&
  !isStopped(held) &&
  spec.Labels?.[STOPPED_LABEL] === undefined;

/**
 * Lists the jobs that some service requires. Those that depend on a scheduled job are left out, since both
 * would wait for ever.
 */
export function requiredJobs(state: State, given: readonly ServiceSpec[]): Dependency[] {
  const present = [...state.services.values()].map(({ spec }) => spec);
  const specs = [...new Map([...present, ...given].map((spec) => [spec.Name, spec])).values()];
  const edges = specs.flatMap((spec) =>
    declaredDependencies(spec).map((needs) => ({ name: spec.Name, needs })),
  );
  const excluded = new Set(specs.filter(hasSchedule).map(({ Name }) => Name));
  for (const reached of excluded)
    for (const { name, needs } of edges) if (needs.service === reached) excluded.add(name);
  const jobs = edges
    .map(({ needs }) => needs)
    .filter(
      (one) =>
        one.required && one.condition === 'service_completed_successfully' && !excluded.has(one.service),
    );
  return [...new Map(jobs.map((one) => [one.service, one])).values()];
}
