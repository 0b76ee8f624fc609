/** A secret is stored like a config, but encrypted. A worker reads only the versions that its tasks may need (rule S3). */

import { MAX_BYTES } from '../../../base/formats/files.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { usesOf } from '../../files/uses.ts';
import { unconfirmed } from '../../services/constraints/confirmed.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';
import { content as shape } from './shapes.ts';

const mayNeed = (state: State, host: HostId, id: string): boolean =>
  [...state.services.values()].some(
    ({ spec, constraints }) =>
      usesOf(spec).some((use) => use.id === id) && unconfirmed(state, host, constraints)?.length === 0,
  );

export const secret: ObjectType<ReturnType<typeof shape>> = {
  type: 'secret',
  shape,
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: mayNeed,
  wakes: 'services',
  isInBackups: true,
  mostBytes: MAX_BYTES.secret,
  format: 'file',
};
