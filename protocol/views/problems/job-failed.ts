/** A task has ended with an error, and its restart policy allows no further try. */

import { isJobOrNeverRestarts } from '../../auction/jobs/former-runs.ts';
import { wantedVersionClaims } from '../../auction/slots/rollout-rows.ts';
import type { Fix } from '../../base/contract/problems.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import { preReleaseRestoreFixes } from '../backups/before-release.ts';
import type { ServiceReport } from '../queries/services.ts';
import {
  DEPLOY_AGAIN_FIX,
  type NonEmptyFixes,
  type ProblemCheck,
  severityOf,
  taskStateText,
} from './finding.ts';
import { missingTasks } from './late.ts';
import { failingReleaseFixes } from './rollback-offer.ts';

const startAfreshFix = (service: string, volume: string): Fix =>
  fixWithoutCommand(
    `fix the cause, run \`${shoalCommand('service', 'rm', service)}\` and \`${shoalCommand('volume', 'rm', volume)}\`, which deletes the new database, and deploy again`,
  );

export const jobFailedProblem: ProblemCheck<ServiceReport> = (state, report) => {
  const { service, info } = report;
  const failed = missingTasks(report).find(
    ({ state, exitCode, isFormer }) => state === 'failed' && exitCode !== null && !isFormer,
  );
  if (!failed) return null;
  const runsOnce = isJobOrNeverRestarts(state, service);
  const offer = failingReleaseFixes(state, service).rollback;
  // For a job, offer only the rollback of its stack. Its own rollback would run an old migration on the
  // present data.
  const rollback = !runsOnce || offer?.type === 'stack' ? offer : undefined;
  const again = fixWithoutCommand(
    `if the cause lies elsewhere, remove it and run \`${shoalCommand('update', '--force', info.name)}\``,
  );
  const restores = runsOnce ? preReleaseRestoreFixes(state, service) : [];
  const halfFilled = service.slots
    .flatMap((slot) => wantedVersionClaims(state, service, slot))
    .find(({ body }) => body.finished && body.fillCrash && !body.lastExit)?.body.fillCrash?.volume;
  const others: NonEmptyFixes =
    halfFilled === undefined
      ? [DEPLOY_AGAIN_FIX, again, ...restores]
      : [startAfreshFix(info.name, halfFilled), again];
  return {
    kind: runsOnce ? 'job-failed' : 'crashing',
    severity: severityOf(info),
    text: `${failed.name} has failed`,
    cause: taskStateText(failed),
    done:
      halfFilled === undefined
        ? 'shoal does not start it again, because of its restart policy'
        : `shoal does not start it again, because it would skip the rest of its init scripts on ${halfFilled}`,
    ...(rollback && { rollback }),
    fixes: rollback ? [rollbackFix(rollback), ...others] : others,
    command: shoalCommand('logs', info.name),
  };
};
