/** A task works only in a new container, which lacks the files of the old one (rule C70). */

import { runningClaims } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { isHealthy, MAX_UNPROVEN_START_MS } from '../../rows/records/claim.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

/** Until then the task may still go back to its old container. */
const hasWorked = ({ wall }: State, body: ClaimBody): boolean =>
  isHealthy(body) && !body.finished && wall - body.since >= MAX_UNPROVEN_START_MS;

export const containerReplacedProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const claim = runningClaims(state, service).find(({ body }) => body.setAside && hasWorked(state, body));
  const old = claim?.body.setAside;
  if (!claim || !old) return null;
  const host = hostName(state, claim.row.origin);
  return {
    kind: 'container-replaced',
    severity: 'warning',
    text: `${taskName(state, claim.row.id)} has a new container, without the files that it had outside volumes`,
    cause: `${old.join(', ')} on ${host} did not start again, perhaps because of a stale pid file or lock`,
    done: 'shoal keeps the old container until the service gets new ones',
    command: shoalCommand('logs', service.name),
  };
};
