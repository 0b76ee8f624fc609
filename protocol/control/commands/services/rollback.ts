/** Rolls one service back to an earlier version (rules C23, C51). */

import type { DeployResult } from '../../../base/contract/api.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { User } from '../../../base/contract/rights.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { findService, isFailure } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { askedRelease } from '../../../model/services/releases/list.ts';
import { serviceVersions } from '../../../model/services/releases/numbers.ts';
import type { Release } from '../../../model/services/releases/record.ts';
import { withSetup } from '../../../model/services/releases/setup.ts';
import { rollbackTarget } from '../../../model/services/releases/way-back.ts';
import { isJobOrHasEnded } from '../../../views/queries/runs-once.ts';
import { updateProgressInfo } from '../../../views/queries/update.ts';
import { applyChange } from '../../change/apply.ts';
import { addNotes } from '../../notes/findings.ts';
import { unchangedResult } from './downtime.ts';
import { rollbackSpecs } from './earlier-release.ts';
import { recordRollbackEvent, refuseStaleVersion, singleServiceResult } from './update.ts';

/**
 * Returns a service to the version before its last change, past those whose update has failed, or to version
 * `to` of its history. A second rollback undoes the first one, which is then the last change.
 */
export function rollbackService(
  state: State,
  { service: name, to, version, user, allowDowntime }: Extract<Command, { command: 'rollback' }>,
): DeployResult | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const stale = refuseStaleVersion(service, version);
  if (stale) return stale;
  // Repeating a rollback while it waits must not undo it.
  if (to === undefined && isReturning(state, service, allowDowntime)) return unchangedResult(service);
  const versions = serviceVersions(state, service.id);
  const present = versions.at(-1)!;
  // A release that still waits is the last change.
  const plain = service.next?.spec ? present : rollbackTarget(service);
  const made = to === undefined ? plain : versions.find(({ number }) => number === to);
  if (!made) return failure('BAD_REQUEST', `${service.name} has no ${missing(versions, to)}`);
  if (to === undefined && present.deploy?.takesBack && made.number !== present.number)
    return failure(
      'BAD_REQUEST',
      `${service.name} was rolled back with its stack already: choose an older version from \`${shoalCommand('history', service.name)}\`, or go forward again with \`${shoalCommand('rollback', service.name, '--to', made.number)}\``,
    );
  const goesForward =
    to === undefined && present.deploy?.kind === 'rollback' && made.number !== present.number;
  const result = returnTo(state, service, made, user);
  if (goesForward && !isFailure(result))
    addNotes(result, 'rolls-forward', [
      `${service.name} goes forward to version ${made.number} again, since its last change was a return to an earlier version`,
    ]);
  return result;
}

function isReturning(state: State, service: Service, allowDowntime: boolean | undefined): boolean {
  if (service.next?.spec) return askedRelease(service.releases)?.deploy?.kind === 'rollback';
  const { heldBackBy } = updateProgressInfo(state, service);
  return Boolean(allowDowntime && service.isRollback && heldBackBy);
}

function returnTo(
  state: State,
  held: Service,
  version: Release,
  user: User | undefined,
): DeployResult | Failure {
  const { settings, accessRule, number } = version;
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
  const kept = services.flatMap((one) => one.kept);
  if (!settings)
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

function missing(versions: readonly Release[], to: number | undefined): string {
  if (to === undefined) return 'earlier version: it has not changed since it was created';
  const numbers = versions.map(({ number }) => number).reverse();
  return `version ${to}: its history has ${numbers.join(', ')}`;
}
