/** Waits for backups that a request has asked for. */

import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import type { State } from '../../../protocol/base/state.ts';
import { whyBackupsPaused } from '../../../protocol/model/objects/mesh-backup.ts';
import { loadObject } from '../../../protocol/model/objects/store.ts';
import { backupRequestType } from '../../../protocol/model/objects/types/backup-request.ts';
import { backupInfo } from '../../../protocol/views/backups/info.ts';
import { type BackupPlan, backupPlans } from '../../../protocol/views/backups/plans.ts';
import { backupGapError, backupStatus } from '../../../protocol/views/backups/status.ts';
import { ApiError } from '../../base/api-error.ts';
import { delay } from '../../base/waiting.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import { watchBackupProgress } from '../../data/backups/progress.ts';
import { type ApiRequest, memberOf, readState } from './handler.ts';

const LOOK_MS = 250;

/**
 * Returns the state of the latest request for a backup: a line about its progress, its failure, or its
 * result.
 */
function outcomeOf(
  state: State,
  { name, id }: BackupPlan,
): { progress?: string; failure?: string; info?: BackupInfo } {
  const plan = backupPlans(state).find((one) => one.name === name && one.id === id);
  if (!plan) throw new ApiError('CANCELLED', `the repository of ${name} was changed meanwhile: try again`);
  refusePausedBackup(state, plan);
  const status = backupStatus(state, plan);
  const { memory, error, tries, isRunning } = status;
  const request = loadObject(state, backupRequestType, name);
  if (!memory || memory.asked !== request?.id)
    return { progress: `${name}: ${isRunning ? 'waiting for the running backup' : 'starting'}` };
  const gap = request?.isForRelease ? null : backupGapError(status);
  if (memory.begun === null && gap !== null) return { failure: `the backup of ${name} failed: ${gap}` };
  if (memory.begun === null) return { info: backupInfo(state, plan) };
  if (memory.begun === tries) return { progress: `${name}: running` };
  return { failure: `the backup of ${name} failed, and will be tried again: ${error}` };
}

export function refusePausedBackup(state: State, { settings }: BackupPlan): void {
  const why = whyBackupsPaused(state, settings.to);
  if (why !== null) throw new ApiError('NOT_ALLOWED', why);
}

/** Returns the last of these backups, once all have succeeded. */
export async function awaitBackups(
  request: Pick<ApiRequest<AskContext>, 'host'>,
  plans: BackupPlan[],
  report: OnProgress,
  cancelled: AbortSignal,
) {
  report({ step: `backing up ${plans.map(({ name }) => name).join(', ')} to ${plans.at(-1)?.settings.to}` });
  const uploadLines = watchBackupProgress(memberOf(request));
  for (; ; await delay(LOOK_MS)) {
    cancelled.throwIfAborted();
    const outcomes = plans.map((plan) => readState(request, (state) => outcomeOf(state, plan)));
    const progress = outcomes.flatMap((one) => one.progress ?? []);
    const failures = outcomes.flatMap((one) => one.failure ?? []);
    const info = outcomes.at(-1)?.info;
    const running = plans.filter((_, at) => outcomes[at]?.progress);
    if (progress.length > 0) report({ progress: [...progress, ...(await uploadLines(running))] });
    else if (info && failures.length === 0) return info;
    else throw new ApiError('NOT_RUNNING', failures.join('; '));
  }
}
