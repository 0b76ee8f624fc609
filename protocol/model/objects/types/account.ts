/** The ACME account of the mesh. */
import { MAX_BYTES_BY_FILE_KIND } from '../../../base/formats/files.ts';
import { object } from '../../../base/wire/shape.ts';
import { type ObjectType, SEALED_FOR_OPERATORS } from '../type.ts';
import { DOMAIN_NAME_RULE, pemShape, unixMsShape } from './shapes.ts';

const shape = object({ key: pemShape, at: unixMsShape });

export const acmeAccountType: ObjectType<ReturnType<typeof shape>> = {
  type: 'account',
  shape,
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: SEALED_FOR_OPERATORS,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: true,
  mostBytes: MAX_BYTES_BY_FILE_KIND.account,
  format: 'document',
};
