/** The setting of `shoal network encrypt`. It is not sealed, since every host must obey it, workers too. */
import { flag, object } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';

/** the name of the only object of this type */
export const ENCRYPTION_OBJECT_NAME = 'overlay';

export const encryptionType: ObjectType<{ isOn: boolean }> = {
  type: 'encryption',
  shape: object({ isOn: flag }),
  names: {
    pattern: new RegExp(`^${ENCRYPTION_OBJECT_NAME}$`),
    advice: `the only valid name is '${ENCRYPTION_OBJECT_NAME}'`,
  },
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'hosts',
  isSetting: true,
  isInBackups: true,
};
