/** Finds out which objects of a backup the mesh lacks, whatever their type. Pure. */

import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import { describeRetention } from '../../../protocol/base/formats/backups.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { revokedInviteType } from '../../../protocol/model/objects/types/invite.ts';
import {
  meshBackupType,
  SCHEDULED_BACKUPS_IN_FILE,
} from '../../../protocol/model/objects/types/mesh-backup.ts';
import { meshUserType } from '../../../protocol/model/objects/types/user.ts';
import { ROTATION_IN_BACKUP } from '../../../protocol/views/swarm/rotation.ts';
import { type RestoreChange, type RestorePolicy, restoreAction } from './change.ts';
import { objectsInBackup } from './private-routes.ts';
import type { ParsedStateBackup } from './request.ts';

function setBackupsCommand(stored: ParsedStateBackup): string {
  const [saved] = objectsInBackup(stored, { ...meshBackupType, type: SCHEDULED_BACKUPS_IN_FILE });
  if (!saved) return shoalCommand('backups', 'set', 'ADDRESS');
  const { to, schedule, timezone, keep = null, exclude = [], beforeRelease, image } = saved.value;
  return shoalCommand(
    ...['backups', 'set', to, '--schedule', schedule, '--keep', describeRetention(keep)],
    ...(timezone ? ['--timezone', timezone] : []),
    ...exclude.flatMap((name) => ['--exclude', name]),
    ...(beforeRelease ? ['--before-release'] : []),
    ...(image ? ['--restic-image', image] : []),
  );
}

/** Returns null for an object that means nothing to this mesh. */
export const planObjectRestore = (
  stored: ParsedStateBackup,
  at: number,
  held: Pick<StateBackup, 'objects'>,
  policy: RestorePolicy,
): RestoreChange | null => {
  const { type, name, content, stamp } = stored.objects![at]!;
  // An invite admits only to the mesh that has signed it.
  if (!policy.isSameMesh && [ROTATION_IN_BACKUP, revokedInviteType.type].includes(type)) return null;
  const change = { type: 'object' as const, name: `${type} ${name}`, at, differs: [], detail: null };
  const now = held.objects?.find((one) => one.type === type && one.name === name);
  if (type === ROTATION_IN_BACKUP) {
    if (now && now.stamp >= stamp) return { ...change, action: 'same' };
    const detail = `all ${name} invites made so far are revoked: hosts that are not back yet need new ones`;
    return { ...change, action: 'create', detail };
  }
  // The file lacks the password, and only an operator knows whether the old mesh still writes there.
  if (type === SCHEDULED_BACKUPS_IN_FILE) {
    if (now) return now.content === content ? { ...change, action: 'same' } : null;
    const detail = `the scheduled backups have ended: once your data is back and the old hosts are off, run \`${setBackupsCommand(stored)}\``;
    return { ...change, action: 'impossible', detail };
  }
  // Users are restored only on request: a backup from before a break-in has the leaked key.
  if (
    type === meshUserType.type &&
    !policy.users &&
    now?.content !== content &&
    (!now || restoreAction(['content'], stamp, now.stamp, policy) === 'update')
  )
    return {
      ...change,
      action: 'impossible',
      detail: "add --users to restore this user, unless the user's keys have leaked",
    };
  if (!now && content !== null) return { ...change, action: 'create' };
  if (!now)
    return { ...change, action: 'impossible', detail: 'the backup was made without --keys: set it again' };
  const differs = content === null || now.content === content ? [] : ['content'];
  return { ...change, action: restoreAction(differs, stamp, now.stamp, policy), differs };
};
