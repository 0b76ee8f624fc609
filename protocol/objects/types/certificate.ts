/** The certificate of a domain, with its private key. */

import { hasProxy } from '../../membership/proxies.ts';
import { MAX_BYTES } from '../../shared/files.ts';
import { nullable, object, text } from '../../wire/shape.ts';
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
