/**
 * A secret is stored like a config, but encrypted. A worker reads only the versions that its tasks may need
 * (rule S3).
 */

import { MAX_BYTES_BY_FILE_KIND } from '../../../base/formats/files.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { fileUses } from '../../files/uses.ts';
import { unconfirmedConstraints } from '../../services/constraints/confirmed.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { fileContentShape as shape } from './shapes.ts';

const mayNeed = (state: State, host: HostId, id: string): boolean =>
  [...state.services.values()].some(
    ({ spec, constraints }) =>
      fileUses(spec).some((use) => use.id === id) &&
      unconfirmedConstraints(state, host, constraints)?.length === 0,
  );

export const secretType: ObjectType<ReturnType<typeof shape>> = {
  type: 'secret',
  shape,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: mayNeed,
  wakes: 'services',
  isSetting: true,
  isInBackups: true,
  mostBytes: MAX_BYTES_BY_FILE_KIND.secret,
  format: 'file',
};
