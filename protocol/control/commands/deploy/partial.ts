/** Keeps a deploy of a part of a compose file from harming the services that it leaves out (rule C56). */

import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { backupSettingsOf } from '../../../model/services/backups.ts';
import { serviceNamed, stackServices } from '../../../model/services/find.ts';
import { isStopped, type Service } from '../../../model/services/read.ts';
import { commonSettingsKey } from '../../../views/backups/plans.ts';
import type { ChangeStep } from '../../guards/change.ts';

/** Lists the deployed services that the file still has, although the command does not send them. */
export function servicesNotSent(state: State, { stack, alsoInFile, services }: DeployCommand): Service[] {
  if (stack === null || alsoInFile === undefined) return [];
  return stackServices(state, stack).filter(
    ({ ownName }) => alsoInFile.includes(ownName) && services.every(({ Name }) => Name !== ownName),
  );
}

/** Names the services of the file that the command does not send, and that are missing or stopped. */
export const idleServicesOf = (state: State, { alsoInFile = [], services }: DeployCommand): string[] =>
  alsoInFile.filter((name) => {
    const held = serviceNamed(state, name);
    return (!held || isStopped(held)) && services.every(({ Name }) => Name !== name);
  });

export function refuseHarmfulPartialDeploy(
  state: State,
  command: DeployCommand,
  steps: readonly ChangeStep[],
): Failure | null {
  const { stack, alsoInFile, named } = command;
  if (alsoInFile === undefined && named === undefined) return null;
  if (stack === null) return failure('BAD_REQUEST', 'only a stack can be deployed in part: specify its name');
  const kept = servicesNotSent(state, command);
  if (named === undefined || kept.length === 0) return null;
  return refuseNewBackup(state, stack, steps);
}

const stackBackupOf = (spec: ServiceSpec): string | undefined =>
  backupSettingsOf(spec)
    .filter(({ volume }) => volume === undefined)
    .map(commonSettingsKey)[0];

/**
 * Every service has the settings of its stack's backup, so a change in only some would take no effect, or
 * would skip their commands.
 */
function refuseNewBackup(state: State, stack: string, steps: readonly ChangeStep[]): Failure | null {
  const present = stackServices(state, stack).map(({ spec }) => stackBackupOf(spec));
  if (steps.every(({ spec }) => present.includes(stackBackupOf(spec)))) return null;
  return failure(
    'BAD_SPEC',
    `the backup settings of ${stack} have changed, and they concern all its services: deploy the whole stack first`,
  );
}
