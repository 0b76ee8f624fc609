/** An operator's latest request for a backup now, under the name of the stack or volume. */

import { MESH_BACKUP_NAME } from '../../../base/formats/backups.ts';
import { flag, object, optional, text } from '../../../base/wire/shape.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';

/** `isRenewal`: a restore, undo or revert has asked, so the backup waits until that data is in use */
export const backupRequestType: ObjectType<{
  id: string;
  plan: string;
  mayInit: boolean;
  isRenewal?: boolean | undefined;
  isForRelease?: boolean | undefined;
}> = {
  type: 'backup-request',
  shape: object({
    id: text(64),
    plan: text(64),
    mayInit: flag,
    isRenewal: optional(flag),
    isForRelease: optional(flag),
  }),
  names: {
    ...PLAIN_NAME_RULE,
    pattern: new RegExp(`^${MESH_BACKUP_NAME}$|${PLAIN_NAME_RULE.pattern.source}`),
  },
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
