/**
 * Finds the runs of a job's former versions. A new version waits for their end, and does not cut them off
 * (rule C58).
 */

import type { State } from '../../base/state.ts';
import { lacksAgentOrEngine } from '../../membership/verdict/endpoints.ts';
import { isDeclaredJob } from '../../model/services/parts.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { entriesOf, entriesOfService } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { claimStatus } from '../claims/status.ts';
import { isWantedGeneration } from '../slots/rollout-rows.ts';

/** Returns true if another service waits for this one to complete, in its present or its next release. */
export function isAwaitedJob({ order, services }: State, { ownName }: Service): boolean {
  const waiting = [...(order.dependants.get(ownName) ?? []), ...order.releases.keys()];
  return waiting
    .flatMap((id) => services.get(id) ?? [])
    .flatMap(({ dependsOn, next }) => [...dependsOn, ...(next?.awaits ?? [])])
    .some(({ service, condition }) => service === ownName && condition === 'service_completed_successfully');
}

/**
 * True for the job modes, and for services with `runs` or whose end another one awaits. Scheduled jobs and
 * `shoal run` are handled elsewhere (rules J1, D13).
 */
export const isDeployJob = (state: State, service: Service): boolean =>
  !service.schedule && !isOneOff(service) && (isDeclaredJob(service.spec) || isAwaitedJob(state, service));

/** True for a job that a deploy or a schedule runs. A command of `shoal run` is neither. */
export const isAnyJob = (state: State, service: Service): boolean =>
  service.schedule !== undefined || isDeployJob(state, service);

/**
 * A file may say only `restart: "no"` of a migration, so such a service is treated with the same care as a
 * job.
 */
export const isJobOrNeverRestarts = (state: State, service: Service): boolean =>
  isAnyJob(state, service) ||
  isOneOff(service) ||
  service.spec.TaskTemplate.RestartPolicy?.Condition === 'none';

/** True if the wanted version comes from `shoal update --force`. */
export const isForcedUpdate = ({ table }: State, { id, generation }: Service): boolean =>
  entriesOf(table, 'rollout', id).some(({ body }) => body.generation === generation && body.endsRuns);

/** Returns a run that the wanted version waits for, in whatever slot. */
export function unfinishedFormerRun(state: State, service: Service): ClaimEntry | undefined {
  if (!isDeployJob(state, service)) return undefined;
  const claims = entriesOfService(state.table, service.id).filter(({ row }) => row.kind === 'claim');
  return (claims as ClaimEntry[]).find((claim) => isFormerRun(state, service, claim));
}

function isFormerRun(state: State, service: Service, claim: ClaimEntry): boolean {
  const { row, body } = claim;
  if (!body.isJob || row.group >= service.generation || isWantedGeneration(state, service, row.id, row.group))
    return false;
  if (!claimStatus(state, claim).counts) return false;
  // The container of a host without an agent runs on, so only an operator may go on without it.
  if (lacksAgentOrEngine(state, row.origin) && isForcedUpdate(state, service)) return false;
  return hasWon(body) ? !body.finished : isStoppingForSuccessor(claim);
}

/** True while a container is being stopped so that its successor can start. */
export const isStoppingForSuccessor = ({ body: { reason } }: ClaimEntry): boolean =>
  (reason?.kind === 'gives-way' && !reason.hasEnded) ||
  (reason?.kind === 'put-back' && reason.hasEnded === false);
