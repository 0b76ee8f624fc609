/** Endpoints that list scheduled jobs and run one. */
import type { JobInfo } from '../../../../protocol/base/contract/jobs.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { findService } from '../../../../protocol/model/services/find.ts';
import { jobInfo, listJobs } from '../../../../protocol/views/queries/jobs.ts';
import { ApiError } from '../../../base/api-error.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, planCommand, readState, runAuthorizedCommand } from '../../requests/handler.ts';

function namedJob(state: State, name: string): JobInfo {
  const service = orFail(findService(state, name));
  const job = jobInfo(state, service);
  if (job) return job;
  throw new ApiError(
    'BAD_REQUEST',
    `${service.name} has no schedule: \`shoal job ls\` lists the scheduled jobs`,
  );
}

export const jobEndpoints = {
  'GET /jobs': async (request) => ({ data: readState(request, listJobs) }),
  'GET /jobs/:service': async (request) => ({
    data: readState(request, (state) => namedJob(state, request.params['service'] ?? '')),
  }),
  'POST /jobs/:service/run': (request) =>
    runAuthorizedCommand(request, { command: 'runJob', service: request.params['service'] ?? '' }),
  'POST /jobs/:service/run/plan': (request) =>
    planCommand(request, { command: 'runJob', service: request.params['service'] ?? '' }),
} satisfies Partial<ApiHandlers>;
