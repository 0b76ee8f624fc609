/** The last good backup of a stack or volume is too old (rule G4), or its repository keeps growing. */
import type { BackupPlan } from '../data/backups/plans.ts';
import { backupStanding } from '../data/backups/standing.ts';
import { isoText } from '../time.ts';
import { type Check, shoal } from './finding.ts';

/** Another backup into the same repository may hold its lock once or twice. */
const WARNINGS = 3;

export const backupTrouble: Check<BackupPlan> = (state, plan) => {
  const { memory, error, isRunning, isLate } = backupStanding(state, plan);
  const common = { severity: 'warning', command: shoal('backups', 'ls', plan.name) } as const;
  if (isLate)
    return {
      ...common,
      kind: 'backup-late',
      text: memory?.last
        ? `${plan.name} has had no backup since ${isoText(memory.last.at).slice(0, 16).replace('T', ' ')} UTC`
        : `${plan.name} has no backup yet`,
      cause: error ?? (isRunning ? 'the backup still runs' : null),
      done: memory ? 'shoal goes on trying' : 'no operator host has taken it up',
    };
  if (!memory?.last || memory.warnings < WARNINGS) return null;
  return {
    ...common,
    kind: 'backups-pile-up',
    text: `old backups of ${plan.name} are not deleted`,
    cause: memory.last.warning,
    done: 'shoal goes on making new ones',
  };
};
