/**
 * Finds a stack that wants a backup before each release, and starts on data that no plan covers yet, as after
 * its removal (rule G14).
 */

import { failure } from '../../base/failures/errors.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { meshBackupOf } from '../../model/objects/mesh-backup.ts';
import { backupSettingsOf } from '../../model/services/backups.ts';
import { isOneOff } from '../../model/services/read.ts';
import { volumeExists } from '../../model/volumes/home.ts';
import { replicaVolumeName, volumeSources } from '../../model/volumes/of-slot.ts';
import { hostsWithData } from '../../model/volumes/search.ts';
import { backupContents, whyNotBackedUp } from '../../views/backups/contents.ts';
import { stackBackupPlan } from '../../views/backups/plans.ts';
import type { ChangeGuard } from './change.ts';

export const skippedBackupGuard: ChangeGuard = (state, change) => {
  if (change.backup === 'skipped' || change.expiresMs) return [];
  const found = change.replacesCompose ? change.facts?.volumes : undefined;
  const hasData = (name: string): boolean =>
    volumeExists(state, name) || (found !== undefined && hostsWithData(found, name).length > 0);
  for (const step of change.services) {
    const stack = step.spec.Labels?.[STACK_LABEL];
    if (step.held || !stack || isOneOff(step)) continue;
    const settings = backupSettingsOf(step.spec).find((one) => !one.volume) ?? meshBackupOf(state);
    if (!settings?.beforeRelease) continue;
    const volume = volumeSources(step.spec)
      .filter((source) => !settings.exclude?.includes(source) && !whyNotBackedUp(step, source))
      .map((source) => replicaVolumeName(source, 1))
      .find(hasData);
    // A stack that is deployed gets its backup.
    const plan = stackBackupPlan(state, stack);
    if (volume === undefined || (plan && backupContents(state, plan).volumes.length > 0)) continue;
    const advice = `\`${shoalCommand('volume', 'backup', volume)} > FILE\` saves a volume by hand`;
    const text = `${stack} would start on its existing data without the backup of \`before_release\`, since only a deployed stack can be backed up: ${advice}`;
    return [failure('BAD_SPEC', text)];
  }
  return [];
};
