/**
 * The last good backup of a stack or volume is too old (rule G4), its new settings do not work (rule U10), or
 * its repository keeps growing.
 */

import { shoalCommand } from '../../base/text/shell-word.ts';
import { isoText } from '../../base/time.ts';
import { whyBackupsPaused } from '../../model/objects/mesh-backup.ts';
import type { BackupPlan } from '../backups/plans.ts';
import { repositoryTestStatus } from '../backups/repository-test.ts';
import { backupStatus } from '../backups/status.ts';
import { whyHalfRestored } from '../backups/superseded.ts';
import type { ProblemCheck } from './finding.ts';

/** Another backup into the same repository may hold its lock once or twice. */
const WARNINGS = 3;

export const backupProblem: ProblemCheck<BackupPlan> = (state, plan) => {
  const { memory, error, isRunning, isLate } = backupStatus(state, plan);
  const common = { severity: 'warning', command: shoalCommand('backups', 'ls', plan.name) } as const;
  const held = isLate ? (whyBackupsPaused(state, plan.settings.to) ?? whyHalfRestored(state, plan)) : null;
  if (held !== null)
    return {
      ...common,
      kind: 'backup-late',
      text: `${plan.name} is not being backed up`,
      cause: held,
      done: null,
    };
  if (isLate)
    return {
      ...common,
      kind: 'backup-late',
      text: memory?.last
        ? `${plan.name} has had no backup since ${isoText(memory.last.at).slice(0, 16).replace('T', ' ')} UTC`
        : `${plan.name} has no backup yet`,
      cause: error ?? (isRunning ? 'the backup is still running' : null),
      done: memory ? 'shoal keeps trying' : 'no operator host has started it',
    };
  const trial = repositoryTestStatus(state, plan);
  if (trial.error !== null)
    return {
      ...common,
      kind: 'backup-unusable',
      text: `${plan.name} cannot be backed up`,
      cause: trial.error,
      done: 'shoal keeps trying',
    };
  if (memory?.gap)
    return {
      ...common,
      kind: 'backup-unusable',
      text: `the backups of ${plan.name} lack some of its data`,
      cause: memory.gap,
      done: 'shoal saves the rest, until `exclude` or `data` decides',
    };
  if (!memory?.last || memory.warnings < WARNINGS) return null;
  return {
    ...common,
    kind: 'backups-pile-up',
    text: `old backups of ${plan.name} are not being deleted`,
    cause: memory.last.warning,
    done: 'shoal keeps making new ones',
  };
};
