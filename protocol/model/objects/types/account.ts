/** The ACME account of the mesh. */
import { MAX_BYTES } from '../../../base/formats/files.ts';
import { object } from '../../../base/wire/shape.ts';
import { type ObjectType, OPERATORS } from '../type.ts';
import { DOMAIN_NAMES, moment, pem } from './shapes.ts';

const shape = object({ key: pem, at: moment });

export const account: ObjectType<ReturnType<typeof shape>> = {
  type: 'account',
  shape,
  names: DOMAIN_NAMES,
  equalNames: 'newer',
  sealedFor: OPERATORS,
  wakes: 'nothing',
  isInBackups: true,
  mostBytes: MAX_BYTES.account,
  format: 'document',
};
