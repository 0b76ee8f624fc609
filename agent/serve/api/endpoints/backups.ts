/** Endpoints that list the backups on a schedule, and ask for one now. */

import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import type { BackupInfo } from '../../../../protocol/base/contract/backups.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { hint } from '../../../../protocol/base/text/nearest.ts';
import { read as readObject } from '../../../../protocol/model/objects/store.ts';
import { backupRequest } from '../../../../protocol/model/objects/types/backup-request.ts';
import { contentsOf } from '../../../../protocol/views/backups/contents.ts';
import { backupInfo } from '../../../../protocol/views/backups/info.ts';
import { type BackupPlan, backupPlans } from '../../../../protocol/views/backups/plans.ts';
import { backupStanding } from '../../../../protocol/views/backups/standing.ts';
import { ApiError } from '../../../base/api-error.ts';
import { delay } from '../../../base/waiting.ts';
import type { Planned } from '../../../between/operations/registry.ts';
import { foreignBackups, secondOf } from '../../../data/restore/find.ts';
import type { Restoring } from '../../../data/restore/write.ts';
import { readBody } from '../../../features/inputs/body.ts';
import type { Answer } from '../../../loop/core.ts';
import { command, type Handlers, memberOf, type Request, read } from '../../requests/handler.ts';

const LOOK_MS = 250;
/** A deploy waits for this answer. */
const FOREIGN_MS = 20_000;

function namedPlan(state: State, { params: { name = '' } }: Request): BackupPlan {
  const plans = backupPlans(state);
  const found = plans.find((plan) => plan.name === name);
  if (found) return found;
  const outer = plans.find((plan) => contentsOf(state, plan).volumes.some((one) => one.name === name));
  if (outer)
    throw new ApiError(
      'NOT_FOUND',
      `${name} is backed up as part of ${outer.name}: specify ${outer.name} instead`,
    );
  const near = hint(name, new Set(plans.map((plan) => plan.name)));
  throw new ApiError(
    'NOT_FOUND',
    `${name} has no scheduled backups${near || ': add `x-shoal: {backup: ...}` to its compose file'}`,
  );
}

export const backups = {
  'GET /backups': async (request) => ({
    data: read(request, (state) => backupPlans(state).map((plan) => backupInfo(state, plan))),
  }),
  'GET /backups/:name': async (request) => ({
    data: read(request, (state) => backupInfo(state, namedPlan(state, request))),
  }),
  'GET /backups/:name/foreign': async (request) => {
    const { name } = read(request, (state) => namedPlan(state, request));
    const found = await foreignBackups(memberOf(request), name, AbortSignal.timeout(FOREIGN_MS));
    const newest = found.at(-1);
    return { data: { count: found.length, at: newest ? secondOf(newest.at) : null } };
  },
} satisfies Partial<Handlers<Restoring>>;

/** Returns the result of the latest request, or a line about its progress. Throws its failure. */
function outcomeOf(state: State, request: Request, planId: string): BackupInfo | string {
  const plan = namedPlan(state, request);
  if (plan.id !== planId)
    throw new ApiError('CANCELLED', `a deploy has changed the repository of ${plan.name}: try again`);
  const { memory, error, tries, isRunning } = backupStanding(state, plan);
  if (!memory || memory.asked !== readObject(state, backupRequest, plan.name)?.id)
    return isRunning ? 'waiting for the running backup' : 'starting';
  if (memory.begun === null) return backupInfo(state, plan);
  if (memory.begun === tries) return 'running';
  throw new ApiError('NOT_RUNNING', `the backup of ${plan.name} failed, and will be tried again: ${error}`);
}

/** The duty makes the backup, so that it never overlaps with one of the schedule, and outlives this agent. */
export function planBackupRun(request: Request): Planned<Answer<BackupInfo>> {
  const { init = false } = readBody(z.strictObject({ init: z.boolean().optional() }), request.body ?? {});
  const { name, id, settings } = read(request, (state) => namedPlan(state, request));
  return {
    title: `back up ${name}`,
    isCancellable: false,
    async run(report, cancelled) {
      const value = { id: randomBytes(8).toString('hex'), plan: id, mayInit: init };
      await command(request, { command: 'putObject', type: backupRequest.type, name, value });
      report({ step: `backing up ${name} to ${settings.to}` });
      for (; ; await delay(LOOK_MS)) {
        cancelled.throwIfAborted();
        const outcome = read(request, (state) => outcomeOf(state, request, id));
        if (typeof outcome !== 'string') return { data: outcome };
        report({ progress: [`${name}: ${outcome}`] });
      }
    },
  };
}
