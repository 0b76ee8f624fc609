/**
 * A setting that `docker swarm update` gives the mesh (`swarm/cluster.ts`). That command replaces all of
 * them, so a setting of shoal's own needs a type of its own.
 */

import { text } from '../../../base/wire/shape.ts';
import { MAX_LABEL_LENGTH } from '../../../rows/records/node.ts';
import type { ObjectType } from '../type.ts';

export const swarmSettingType: ObjectType<string> = {
  type: 'mesh-setting',
  shape: text(MAX_LABEL_LENGTH),
  names: { pattern: /^/, advice: 'every text is one' },
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'hosts',
  isSetting: true,
  isInBackups: false,
  format: 'label',
};
