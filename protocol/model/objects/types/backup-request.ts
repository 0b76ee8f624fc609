/** An operator's latest request for a backup now, under the name of the stack or volume. */

import { MESH_BACKUP } from '../../../base/formats/backups.ts';
import { flag, object, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';

export const backupRequest: ObjectType<{ id: string; plan: string; mayInit: boolean }> = {
  type: 'backup-request',
  shape: object({ id: text(64), plan: text(64), mayInit: flag }),
  names: { ...PLAIN_NAMES, pattern: new RegExp(`^${MESH_BACKUP}$|${PLAIN_NAMES.pattern.source}`) },
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: false,
};
