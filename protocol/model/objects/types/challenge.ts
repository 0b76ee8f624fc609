/** The public part of the ACME account, with which every proxy can answer challenges. */
import { MAX_BYTES } from '../../../base/formats/files.ts';
import { object, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { DOMAIN_NAMES } from './shapes.ts';

const shape = object({ thumbprint: text(100) });

export const challenge: ObjectType<ReturnType<typeof shape>> = {
  type: 'challenge',
  shape,
  names: DOMAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: false,
  mostBytes: MAX_BYTES.challenge,
  format: 'document',
};
