/** The certificate of a domain, with its private key. */

import { MAX_BYTES } from '../../../base/formats/files.ts';
import { nullable, object, text } from '../../../base/wire/shape.ts';
import { hasProxy } from '../../../membership/verdict/proxies.ts';
import type { ObjectType } from '../type.ts';
import { order } from './order.ts';
import { DOMAIN_NAMES, moment, pem, url } from './shapes.ts';

/** `authority`: null for an operator's own certificate; `at`: when it was stored */
const shape = object({
  chain: pem,
  key: pem,
  issuer: text(),
  serial: text(),
  authority: nullable(url),
  notBefore: moment,
  notAfter: moment,
  at: moment,
});

export const certificate: ObjectType<ReturnType<typeof shape>> = {
  type: 'certificate',
  shape,
  names: DOMAIN_NAMES,
  equalNames: 'newer',
  sealedFor: hasProxy,
  wakes: 'nothing',
  isInBackups: true,
  mostBytes: MAX_BYTES.certificate,
  ends: order,
  format: 'document',
};
