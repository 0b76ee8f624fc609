/**
 * Decides whether a service rolls back automatically after a failed update, and to which version (rule C24).
 */

import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { hostName, hostState, liveHosts } from '../../membership/verdict/view.ts';
import { formerVersions, lastWorkingVersion, mayWorkerRollBack } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { hasWon } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { isWorker } from '../../rows/records/member.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { entriesOfService } from '../../rows/records/table.ts';

/** Returns the generation of the last version that worked (rule C76). Null: no such version is kept. */
export const lastGoodGeneration = ({ table }: State, { id }: Service): Generation | null =>
  lastWorkingVersion(formerVersions(table, id))?.generations.at(-1) ?? null;

/** True if the service would roll back further than a worker may send it (rule T12). */
export function rollbackNeedsOperator(state: State, service: Service): boolean {
  const to = lastGoodGeneration(state, service);
  return to !== null && !mayWorkerRollBack(state.table, service.id, to);
}

interface Obstacle {
  /** the reason, as shown to the user */
  why: string;
  /** when the obstacle expires, even if nothing else changes */
  until: Millis;
}

/** Returns why a service does not roll back now although its update has failed; null: it may roll back. */
export function obstacleToRollback(state: State, service: Service): Obstacle | null {
  if (rollbackNeedsOperator(state, service) && !liveHosts(state).some((host) => !isWorker(state.table, host)))
    return {
      why: 'only an operator host can roll back by more than one version',
      until: Number.POSITIVE_INFINITY,
    };
  const [missing] = missingHosts(state, service);
  return missing ?? null;
}

const MISSING = new Set<ReturnType<typeof hostState>>(['failed', 'suspect', 'unknown']);

/**
 * Finds hosts that ran tasks of the service and were lost a short while ago. The new version may be failing
 * only because of a network partition.
 */
function missingHosts(state: State, { id }: Service): Obstacle[] {
  const hosts = entriesOfService(state.table, id)
    .filter(({ row, body }) => row.kind === 'claim' && hasWon(Object(body)))
    .map(({ row }) => row.origin)
    .filter((host) => !isRemovedHost(state.table, host) && MISSING.has(hostState(state, host)));
  return [...new Set(hosts)]
    .map((host) => ({
      why: `${hostName(state, host)} is unreachable, and the new version may need it`,
      until: (state.membership.peers.get(host)?.stateSince ?? 0) + state.config.tunables.returnWaitMs,
    }))
    .filter(({ until }) => state.now < until);
}
