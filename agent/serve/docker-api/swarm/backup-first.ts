/** Takes the backup that a release needs first, since Docker's clients cannot ask for it (rule G14). */

import type { DeployResult } from '../../../../protocol/base/contract/api.ts';
import { STACK_LABEL } from '../../../../protocol/base/formats/spec.ts';
import type { DeployCommand } from '../../../../protocol/base/input.ts';
import { stackBackupPlan } from '../../../../protocol/views/backups/plans.ts';
import { ApiError } from '../../../base/api-error.ts';
import { appendToError } from '../../../between/operations/operation.ts';
import { awaitBackups } from '../../requests/await-backups.ts';
import { readState, runAuthorizedCommand } from '../../requests/handler.ts';
import type { DockerRequest } from '../handler.ts';
import { withDockerAdvice } from './consent.ts';
import { swarmCommand, toSwarmError } from './core.ts';

export async function deployAfterBackup(
  request: DockerRequest,
  wanted: DeployCommand,
): Promise<[DeployResult]> {
  try {
    return (await runAuthorizedCommand<[DeployResult]>(request, wanted)).data;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.failure.kind !== 'backup-first') throw toSwarmError(withDockerAdvice(error.failure, wanted));
  }
  await backUp(request, wanted.services[0]?.Labels?.[STACK_LABEL] ?? '');
  return swarmCommand(request, wanted);
}

async function backUp(request: DockerRequest, stack: string): Promise<void> {
  try {
    await runAuthorizedCommand(request, { command: 'requestBackup', stack });
    const plan = readState(request, (state) => stackBackupPlan(state, stack));
    if (plan) await awaitBackups(request, [plan], () => undefined, request.gone);
  } catch (error) {
    const outcome = 'the service is unchanged, and `shoal deploy --no-backup` skips the backup';
    throw toSwarmError(appendToError(error, outcome).failure);
  }
}
