/** The setting of `shoal network encrypt`. It is not sealed, since every host must obey it, workers too. */
import { flag, object } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';

/** the name of the only object of this type */
export const OVERLAY = 'overlay';

export const encryption: ObjectType<{ isOn: boolean }> = {
  type: 'encryption',
  shape: object({ isOn: flag }),
  names: { pattern: new RegExp(`^${OVERLAY}$`), advice: `the only valid name is '${OVERLAY}'` },
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'hosts',
  isInBackups: true,
};
