import { updateClaim } from '../../../auction/claims/write.ts';
import { unfinishedFormerRun } from '../../../auction/jobs/former-runs.ts';
import type { StartGate } from './gate.ts';

/** Lets a job start only when the runs of its former versions have ended (rule C58). */
export const formerRunGate: StartGate = (state, { service, claim }) => {
  if (unfinishedFormerRun(state, service)) return { wait: { kind: 'awaits-run' } };
  if (claim?.body.reason?.kind === 'awaits-run') updateClaim(state, claim, { reason: undefined });
  return 'go';
};
