/** The certificate of a domain, with its private key. */

import { MAX_BYTES_BY_FILE_KIND } from '../../../base/formats/files.ts';
import { nullable, object, text } from '../../../base/wire/shape.ts';
import { hasProxy } from '../../../membership/verdict/proxies.ts';
import type { ObjectType } from '../type.ts';
import { acmeOrderType } from './order.ts';
import { DOMAIN_NAME_RULE, pemShape, unixMsShape, urlShape } from './shapes.ts';

/** `authority`: null for an operator's own certificate; `at`: when it was stored */
const shape = object({
  chain: pemShape,
  key: pemShape,
  issuer: text(),
  serial: text(),
  authority: nullable(urlShape),
  notBefore: unixMsShape,
  notAfter: unixMsShape,
  at: unixMsShape,
});

export const certificateType: ObjectType<ReturnType<typeof shape>> = {
  type: 'certificate',
  shape,
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: hasProxy,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: true,
  mostBytes: MAX_BYTES_BY_FILE_KIND.certificate,
  ends: acmeOrderType,
  format: 'document',
};
