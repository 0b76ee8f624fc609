/** Ends the tasks of stopped services in the reverse order of `depends_on` (rule C50). */

import type { HostId } from '../../base/identity.ts';
import type { TaskReason } from '../../base/reasons/reason.ts';
import { type State, scheduleEvaluation } from '../../base/state.ts';
import { type Millis, nanosToMs } from '../../base/time.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { hostState, sortedNames } from '../../membership/verdict/view.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { type ClaimBody, hasWon } from '../../rows/records/claim.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import type { ClaimEntry } from '../claims/order.ts';

const LOOK_MS = 250;
/** A host has this long besides the grace period to report the end of a container. Its engine may hang. */
const REPORT_MS = 30_000;

const hasContainer = ({ run, finished, reason }: ClaimBody): boolean =>
  hasWon({ run }) ? !finished : reason?.kind === 'stopped' && !reason.hasEnded;

/** Lists the hosts that have not reported the end of their containers of this service. */
const hostsAtWork = ({ table }: State, { id }: Service): HostId[] =>
  entriesOfService(table, id).flatMap(({ row, body }) =>
    row.kind === 'claim' && hasContainer(body as ClaimBody) ? row.origin : [],
  );

/**
 * True while a stopped service still has containers on live hosts. Hosts that do not answer are not waited
 * for.
 */
export const isServiceStopping = (state: State, service: Service): boolean =>
  isStopped(service) && hostsAtWork(state, service).some((host) => hostState(state, host) === 'alive');

/** Names the hosts that do not answer, and may still run tasks of a stopped service. */
export const silentHostsWithTasks = (state: State, service: Service): string[] =>
  sortedNames(
    state,
    [...new Set(hostsAtWork(state, service))].filter(
      (host) => !['alive', 'left'].includes(hostState(state, host)),
    ),
  );

/** Returns how long these services may take to end, one after the other. */
export const stopAllowanceMs = ({ config }: State, services: readonly Service[]): Millis =>
  services.reduce((sum, { spec }) => {
    const grace = nanosToMs(spec.TaskTemplate.ContainerSpec['StopGracePeriod']);
    return sum + (grace || config.tunables.stopGraceMs) + REPORT_MS;
  }, 0);

/** Lists the stopped services that depend on this one, also through others. */
function stoppedDependants({ order, services }: State, service: Service): Service[] {
  const found = new Set([service]);
  for (const { ownName } of found)
    for (const id of order.dependants.get(ownName) ?? []) {
      const other = services.get(id);
      if (other && isStopped(other)) found.add(other);
    }
  return [...found].slice(1);
}

/**
 * Returns the reason to release a stopped service's claim, once its dependants have ended. A finished job
 * keeps its record, so that a start does not run it again.
 */
export function releaseReasonOnStop(state: State, service: Service, { body }: ClaimEntry): TaskReason | null {
  if (body.finished) return null;
  const dependants = body.container === null ? [] : stoppedDependants(state, service);
  const isInTime =
    state.wall < clampToPast(state, service.stoppedAt ?? 0) + stopAllowanceMs(state, dependants);
  if (!isInTime || !dependants.some((one) => isServiceStopping(state, one))) return { kind: 'stopped' };
  scheduleEvaluation(state, service.id, state.now + LOOK_MS);
  return null;
}
