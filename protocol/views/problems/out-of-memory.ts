/**
 * A service runs, but the kernel kills processes in its containers for lack of memory. The problem lasts for
 * an hour, or until the next release.
 */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { State } from '../../base/state.ts';
import { formatBytes } from '../../base/text/bytes.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type ProblemCheck, problemEndText } from './finding.ts';

const HOUR_MS = 3_600_000;

const claimsOf = (state: State, { service, slots }: ServiceReport): ClaimEntry[] =>
  [...slots].flatMap((slot) => wantedVersionClaims(state, service, slot));

const isRecent = ({ wall }: State, at = 0): boolean => Math.abs(wall - at) < HOUR_MS;

export const oomKillProblem: ProblemCheck<ServiceReport> = (state, report) => {
  const [claim] = claimsOf(state, report)
    .filter(({ body }) => isRecent(state, body.oomAt))
    .sort((a, b) => b.body.oomAt! - a.body.oomAt!);
  if (!claim) return null;
  const limit = report.service.spec.TaskTemplate.Resources?.Limits?.MemoryBytes;
  return {
    kind: 'out-of-memory',
    severity: 'warning',
    text: `the kernel is killing processes of ${report.info.name} for lack of memory`,
    cause: limit
      ? `${taskName(state, claim.row.id)} has reached its limit of ${formatBytes(limit)}`
      : `${hostName(state, claim.row.origin)} has run out of memory`,
    done: `shoal restarts nothing, since the container is still running; ${problemEndText(claim.body.oomAt! + HOUR_MS)}`,
    command: shoalCommand('top', '--since', '1h'),
  };
};
