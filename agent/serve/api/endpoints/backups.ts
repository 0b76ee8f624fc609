/** Endpoints that set up and list the backups on a schedule, and ask for one now. */

import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import type { BackupInfo } from '../../../../protocol/base/contract/backups.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { didYouMean } from '../../../../protocol/base/text/nearest.ts';
import { nextHlc } from '../../../../protocol/base/time.ts';
import { dryRunBackups } from '../../../../protocol/control/commands/data-plans.ts';
import { meshBackupOf } from '../../../../protocol/model/objects/mesh-backup.ts';
import { backupRequestType } from '../../../../protocol/model/objects/types/backup-request.ts';
import { backupContents, NO_DATA_YET_REASON } from '../../../../protocol/views/backups/contents.ts';
import { backupInfo } from '../../../../protocol/views/backups/info.ts';
import {
  type BackupPlan,
  backupPlans,
  stackPlansInMeshRepo,
} from '../../../../protocol/views/backups/plans.ts';
import { ApiError } from '../../../base/api-error.ts';
import { appendToError } from '../../../between/operations/operation.ts';
import type { PlannedOperation } from '../../../between/operations/registry.ts';
import { removeMeshBackupSettings } from '../../../data/backups/mesh-settings.ts';
import type { BackupContext } from '../../../data/backups/request.ts';
import { beginMeshBackupSetup } from '../../../data/backups/set.ts';
import { listForeignBackups } from '../../../data/restore/find.ts';
import { toIsoSecond } from '../../../data/restore/seconds.ts';
import type { RestoreContext } from '../../../data/restore/write.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import type { ApiAnswer, Core } from '../../../loop/core.ts';
import { awaitBackups, refusePausedBackup } from '../../requests/await-backups.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  authorize,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';

/** A deploy waits for this answer. */
const FOREIGN_MS = 20_000;

function namedPlan(state: State, { params: { name = '' } }: ApiRequest): BackupPlan {
  const plans = backupPlans(state);
  const found = plans.find((plan) => plan.name === name);
  if (found) return found;
  const outer = plans.find((plan) => backupContents(state, plan).volumes.some((one) => one.name === name));
  if (outer)
    throw new ApiError(
      'NOT_FOUND',
      `${name} is backed up as part of ${outer.name}: specify ${outer.name} instead`,
    );
  const advice = meshBackupOf(state)
    ? 'add `x-shoal: {backup: ...}` to its compose file'
    : 'set them up with `shoal backups set ADDRESS`';
  const near = didYouMean(name, new Set(plans.map((plan) => plan.name)));
  throw new ApiError('NOT_FOUND', `${name} has no scheduled backups${near || `: ${advice}`}`);
}

/** The named backup comes last. That of the mesh includes the stacks in its repository. */
function plansToRun(state: State, request: ApiRequest): BackupPlan[] {
  const named = namedPlan(state, request);
  refusePausedBackup(state, named);
  return named.kind === 'mesh' ? [...stackPlansInMeshRepo(state), named] : [named];
}

export const backupEndpoints = {
  'GET /backups': async (request) => ({
    data: readState(request, (state) => backupPlans(state).map((plan) => backupInfo(state, plan))),
  }),
  'GET /backups/:name': async (request) => ({
    data: readState(request, (state) => backupInfo(state, namedPlan(state, request))),
  }),
  'GET /backups/:name/foreign': async (request) => {
    const { name } = readState(request, (state) => namedPlan(state, request));
    const found = await listForeignBackups(memberOf(request), name, AbortSignal.timeout(FOREIGN_MS));
    const newest = found.at(-1);
    return { data: { count: found.length, at: newest ? toIsoSecond(newest.at) : null } };
  },
  'POST /backups/:name/run/plan': async (request) => ({
    data: readState(request, (state) => dryRunBackups(state, plansToRun(state, request))),
  }),
  'DELETE /backups': async (request) => {
    const settings = readState(request, meshBackupOf);
    if (!settings)
      throw new ApiError(
        'NOT_FOUND',
        "the mesh has no repository; to end a stack's own backups, remove `backup` from its compose file",
      );
    await removeMeshBackupSettings(memberOf(request));
    return { data: { to: settings.to } };
  },
} satisfies Partial<ApiHandlers<RestoreContext & BackupContext>>;

export const handleMeshBackupSetup = (request: ApiRequest<BackupContext & Core>) =>
  beginMeshBackupSetup(memberOf(request), request.body);

/** The duty makes the backup, so that it never overlaps with one of the schedule, and outlives this agent. */
export function beginBackupRun(request: ApiRequest<BackupContext>): PlannedOperation<ApiAnswer<BackupInfo>> {
  const { init = false } = validateBody(z.strictObject({ init: z.boolean().optional() }), request.body ?? {});
  const plans = readState(request, (state) => plansToRun(state, request));
  return {
    title: `back up ${plans.at(-1)?.name}`,
    isCancellable: false,
    async run(report, cancelled) {
      for (const { name, id } of plans) {
        const value = { id: randomBytes(8).toString('hex'), plan: id, mayInit: init };
        await runAuthorizedCommand(request, {
          command: 'putObject',
          type: backupRequestType.type,
          name,
          value,
        });
      }
      return { data: await awaitBackups(request, plans, report, cancelled) };
    },
  };
}

/** A client that cancels ends only its own wait, and the backup goes on (rule G14). */
export function beginPreReleaseBackup(
  request: ApiRequest<BackupContext>,
): PlannedOperation<ApiAnswer<BackupInfo>> {
  const wanted = authorize(request, { command: 'requestBackup', stack: request.params['name'] ?? '' });
  const plan = readState(request, (state) => namedPlan(state, request));
  // The deploy that waits must not undo one that was sent after it (rule C93).
  const plannedAt = readState(request, ({ meta, wall }) => nextHlc(meta.hlc, wall));
  return {
    title: `back up ${plan.name} before a release`,
    isCancellable: true,
    async run(report, cancelled) {
      try {
        await runAuthorizedCommand(request, wanted);
        const data = await awaitBackups(request, [plan], report, cancelled);
        for (const { name, why } of data.leftOut.filter((one) => one.why !== NO_DATA_YET_REASON))
          report({ note: `the backup omits ${name}, since ${why}` });
        return { data, plannedAt };
      } catch (error) {
        throw appendToError(
          error,
          `${plan.name} is unchanged, and an admin can skip the backup with --no-backup`,
        );
      }
    },
  };
}
