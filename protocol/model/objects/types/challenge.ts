/** The public part of the ACME account, with which every proxy can answer challenges. */
import { MAX_BYTES_BY_FILE_KIND } from '../../../base/formats/files.ts';
import { object, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { DOMAIN_NAME_RULE } from './shapes.ts';

const shape = object({ thumbprint: text(100) });

export const acmeThumbprintType: ObjectType<ReturnType<typeof shape>> = {
  type: 'challenge',
  shape,
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
  mostBytes: MAX_BYTES_BY_FILE_KIND.challenge,
  format: 'document',
};
