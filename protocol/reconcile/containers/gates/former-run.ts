import { updateClaim } from '../../../auction/claims/write.ts';
import { formerRunOf } from '../../../auction/jobs/former-runs.ts';
import type { Gate } from './gate.ts';

/** Lets a job start only when the runs of its former versions have ended (rule C58). */
export const formerRun: Gate = (state, { service, claim }) => {
  if (formerRunOf(state, service)) return { wait: { kind: 'awaits-run' } };
  if (claim?.body.reason?.kind === 'awaits-run') updateClaim(state, claim, { reason: undefined });
  return 'go';
};
