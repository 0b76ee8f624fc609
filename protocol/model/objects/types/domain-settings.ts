/** The settings for all domains that operators have set. Unset values use the defaults of this version of shoal. */
import { MAX_BYTES } from '../../../base/formats/files.ts';
import { list, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { DOMAIN_NAMES, pem, url } from './shapes.ts';

export const MAX_TRUSTED = 500;
export const MAX_KEPT_HEADERS = 50;

const shape = object({
  authority: optional(url),
  root: nullable(pem),
  email: nullable(text()),
  image: optional(text()),
  trustedProxies: optional(list(text(50), MAX_TRUSTED)),
  keptHeaders: optional(list(text(100), MAX_KEPT_HEADERS)),
});

export const domainSettings: ObjectType<ReturnType<typeof shape>> = {
  type: 'settings',
  shape,
  names: DOMAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: true,
  mostBytes: MAX_BYTES.settings,
  format: 'document',
};
