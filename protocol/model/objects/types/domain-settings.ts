/**
 * The settings for all domains that operators have set. Unset values use the defaults of this version of
 * shoal.
 */
import { MAX_BYTES_BY_FILE_KIND } from '../../../base/formats/files.ts';
import { flag, list, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import type { ObjectType } from '../type.ts';
import { DOMAIN_NAME_RULE, pemShape, urlShape } from './shapes.ts';

export const MAX_TRUSTED_PROXIES = 500;
export const MAX_KEPT_HEADERS = 50;

const shape = object({
  authority: optional(urlShape),
  root: nullable(pemShape),
  email: nullable(text()),
  image: optional(text()),
  /** an operator has named the image, even if it was once the default */
  isImageNamed: optional(flag),
  trustedProxies: optional(list(text(50), MAX_TRUSTED_PROXIES)),
  keptHeaders: optional(list(text(100), MAX_KEPT_HEADERS)),
});

export const domainSettingsType: ObjectType<ReturnType<typeof shape>> = {
  type: 'settings',
  shape,
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
  mostBytes: MAX_BYTES_BY_FILE_KIND.settings,
  format: 'document',
};
