/** A path that worked before a release has mostly failed since (rule C59). */

import { shoalCommand } from '../../base/text/shell-word.ts';
import { isoText, MAX_DATE_MS } from '../../base/time.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import type { ServiceReport } from '../queries/services.ts';
import { failingPathOf, requestPathText } from '../trial/failing-path.ts';
import { serviceVersionText } from '../trial/info.ts';
import { DEPLOY_AGAIN_FIX, type ProblemCheck, problemEndText } from './finding.ts';
import { rollbackOffer } from './rollback-offer.ts';

export const failingUrlPathProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const path = failingPathOf(state, service);
  if (!path) return null;
  const end = problemEndText(path.at + state.config.tunables.trialMs);
  const offer = rollbackOffer(state, service);
  return {
    kind: 'path-fails',
    severity: 'critical',
    text: `${requestPathText(path)} has failed repeatedly since ${serviceVersionText(state, service)} of ${service.name} was deployed`,
    cause: `at ${isoText(Math.min(path.at, MAX_DATE_MS)).slice(11, 16)} UTC, ${path.failed} of its last ${path.failed + path.good} requests had hung or returned an error (status 400 or 5xx), and it worked before`,
    done: offer ? `shoal does not roll back by itself; ${end}` : end,
    fixes: offer ? [rollbackFix(offer), DEPLOY_AGAIN_FIX] : [DEPLOY_AGAIN_FIX],
    ...(offer && { rollback: offer }),
    command: shoalCommand('logs', service.stack ?? service.name),
  };
};
