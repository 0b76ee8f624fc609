/** Rolls one service back to an earlier version (rules C23, C51). */

import { slotViewsOf } from '../../../auction/updates/watch.ts';
import type { DeployResult } from '../../../base/contract/api.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { User } from '../../../base/contract/rights.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { findService, isFailure } from '../../../model/services/find.ts';
import {
  isRollback,
  type ServiceVersion,
  versionBeforeLastChange,
  versionNumbered,
  withSetup,
} from '../../../model/services/history.ts';
import { rollbackTarget } from '../../../model/services/last-working.ts';
import type { Service } from '../../../model/services/read.ts';
import { historyOf } from '../../../model/services/version-list.ts';
import { isJobOrHasEnded } from '../../../views/queries/runs-once.ts';
import { isVersionRolledBack } from '../../../views/queries/stacks.ts';
import { updateProgressInfo } from '../../../views/queries/update.ts';
import { applyChange } from '../../change/apply.ts';
import { addNotes } from '../../notes/findings.ts';
import { unchangedResult } from './downtime.ts';
import { rollbackSpecs } from './earlier-release.ts';
import { keepNetworksForNewerTasks } from './newer-tasks.ts';
import { hasPendingStackRollback } from './stack-rollback.ts';
import { recordRollbackEvent, refuseStaleVersion, singleServiceResult } from './update.ts';

/**
 * Returns a service to the version before its last change, past those whose update has failed, or to version
 * `to` of its history. A second rollback undoes the first one, which is then the last change.
 */
export function rollbackService(
  state: State,
  { service: name, to, version, user, allowDowntime, waits }: Extract<Command, { command: 'rollback' }>,
): DeployResult | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const stale = refuseStaleVersion(service, version);
  if (stale) return stale;
  if (to === undefined && hasPendingStackRollback(state, service))
    return failure(
      'BAD_REQUEST',
      `${service.name} is being rolled back with its stack: wait for that, or choose a version with --to`,
    );
  // Repeating a rollback to end its wait must not undo it.
  if (to === undefined && allowDowntime && isPendingRollback(state, service)) {
    const result = unchangedResult(service);
    addNotes(result, 'pending-rollback', [
      `${service.name} is already returning to an earlier version, which now goes ahead: use --to for another version`,
    ]);
    return result;
  }
  // The last change is the release that still waits.
  if (to === undefined && service.next?.spec) {
    const dropped = applyChange(state, {
      origin: 'rollback',
      services: [{ held: service, spec: service.spec, part: 'drop' }],
    });
    return isFailure(dropped) ? dropped : singleServiceResult(dropped);
  }
  const made = to === undefined ? rollbackTarget(state, service) : versionNumbered(state, service.id, to);
  if (!made) return failure('BAD_REQUEST', `${service.name} has no ${missing(state, service, to)}`);
  if (to === undefined && isVersionRolledBack(state, service, made.number))
    return failure(
      'BAD_REQUEST',
      `${service.name} was rolled back with its stack already: choose an older version from \`shoal history ${service.name}\`, or go forward again with \`shoal rollback ${service.name} --to ${made.number}\``,
    );
  const goesForward =
    to === undefined &&
    !service.back &&
    isRollback(state.table, service) &&
    made.number === versionBeforeLastChange(state, service.id)?.number;
  const result = returnTo(state, service, made, user, waits);
  if (goesForward && !isFailure(result))
    addNotes(result, 'rolls-forward', [
      `${service.name} goes forward to version ${made.number} again, since its last change was a return to an earlier version`,
    ]);
  return result;
}

const isPendingRollback = (state: State, service: Service): boolean =>
  isRollback(state.table, service) &&
  updateProgressInfo(state, service, slotViewsOf(state, service)).heldBackBy !== undefined;

function returnTo(
  state: State,
  held: Service,
  version: ServiceVersion,
  user: User | undefined,
  waits: boolean | undefined,
): DeployResult | Failure {
  const { settings, accessRule, number, failed } = version;
  const services = rollbackSpecs(
    state,
    [{ held, spec: withSetup(held.spec, version), settings, accessRule }],
    user,
  );
  const all = [...state.services.values()];
  const applied = applyChange(state, {
    origin: 'rollback',
    services,
    spares: (one) => isJobOrHasEnded(state, one, all),
  });
  if (isFailure(applied)) return applied;
  const result = singleServiceResult(applied);
  if (result.result === 'unchanged') return result;
  const unfinished = keepNetworksForNewerTasks(state, services, [held], waits);
  if (unfinished) result.unfinished = unfinished;
  const kept = services.flatMap((one) => one.kept);
  // After an automatic rollback, the service still has the settings of the failed version.
  if (!settings && failed === undefined)
    kept.push(
      `only its containers are rolled back, since the domains and labels of version ${number} are not recorded`,
    );
  addNotes(
    result,
    'kept-settings',
    kept.map((why) => `${held.name}: ${why}`),
  );
  recordRollbackEvent(state, result);
  return result;
}

function missing(state: State, { id }: Service, to: number | undefined): string {
  if (to === undefined)
    return 'earlier version: its image and container settings have not changed since it was created';
  const numbers = historyOf(state, id).map(({ number }) => number);
  return `version ${to}: its history has ${numbers.join(', ')}`;
}
