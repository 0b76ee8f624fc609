/** An update has paused, waits for a replica that is down, or cannot start a new task. */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { standbySettingsOf } from '../../auction/standby/sets.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { blockedUpdateFixes, blockedUpdateMessage } from '../../base/words/held-back.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import { latestSpec } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { preReleaseRestoreFixes } from '../backups/before-release.ts';
import { halfSwitchOf, sourcesHiddenBy } from '../queries/fallback-data.ts';
import type { ServiceReport } from '../queries/services.ts';
import {
  DEPLOY_AGAIN_FIX,
  type NonEmptyFixes,
  type ProblemCheck,
  runningCountText,
  severityOf,
  taskStateText,
} from './finding.ts';
import { isTaskHindered } from './late.ts';
import { rollbackOffer } from './rollback-offer.ts';

/** The update would hide these writes, and has taken the standby of a volume along (rule D20). */
function describeFormerMounts(state: State, service: Service): string {
  const sources = sourcesHiddenBy(state, service, latestSpec(service));
  if (sources.length === 0) return '';
  const { spec } = service;
  const guarded = volumeSources(spec).filter(
    (source) => !sources.includes(source) && standbySettingsOf(spec).has(source),
  );
  const gap = guarded.length > 0 ? `, and its standby covers only ${shortList(guarded, 3)}` : '';
  const part = halfSwitchOf(state, service) ? 'some of its data' : 'its data';
  return `; ${part} is still in ${shortList(sources, 3)}, which the new version does not mount${gap}`;
}

function adviceOf(state: State, { service, info }: ServiceReport) {
  const isJob = isDeployJob(state, service);
  // If an undo has stopped, a rollback would lead back to the release that failed. That of a job would run an
  // old migration on the present data.
  const rollback = rollbackOffer(state, service, !service.back && !isJob);
  const stopped = `shoal replaces no more tasks, and ${info.name} ${runningCountText(info)}${describeFormerMounts(state, service)}`;
  const done = isJob ? 'shoal updates no service that waits for this job' : stopped;
  const restores = isJob ? preReleaseRestoreFixes(state, service) : [];
  const others: NonEmptyFixes = [DEPLOY_AGAIN_FIX, ...restores];
  if (!rollback) return { done, fixes: others };
  return { done, fixes: [rollbackFix(rollback), ...others] satisfies NonEmptyFixes, rollback };
}

export const updateStoppedProblem: ProblemCheck<ServiceReport> = (state, report) => {
  const { service, info, tasks } = report;
  if (info.update === null) return null;
  if (info.heldBackBy?.some(({ isDown }) => isDown))
    return {
      kind: 'update-stopped',
      severity: severityOf(info),
      text: `the update of ${info.name} is pending`,
      cause: blockedUpdateMessage(info.heldBackBy),
      done: 'shoal continues once enough tasks are running',
      fixes: blockedUpdateFixes([info.name]),
      command: shoalCommand('ps', info.stack ?? info.name),
    };
  const hindered = tasks.find(
    (task) => !task.isFormer && task.message !== null && isTaskHindered(state, service, task),
  );
  const isPaused = info.update === 'paused';
  if (!isPaused && !hindered) return null;
  return {
    kind: 'update-stopped',
    severity: severityOf(info),
    text: `the update of ${info.name} ${isPaused ? 'has stopped' : 'is stuck'}`,
    cause: (isPaused ? info.progress : null) ?? (hindered ? taskStateText(hindered) : info.message),
    ...adviceOf(state, report),
    command: shoalCommand('ps', info.name),
  };
};
