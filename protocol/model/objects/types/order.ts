/** An ACME order that is under way, by the name of its domain. After a restore, orders are placed again. */

import { MAX_BYTES_BY_FILE_KIND } from '../../../base/formats/files.ts';
import { flag, integer, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import { hasProxy } from '../../../membership/verdict/proxies.ts';
import type { ObjectType } from '../type.ts';
import { DOMAIN_NAME_RULE, pemShape, unixMsShape, urlShape } from './shapes.ts';

/** Characters of a CA's message that fit into an order. */
export const MAX_ACME_FAULT_LENGTH = 16_000;

const shape = object({
  authority: urlShape,
  /** thumbprint of the account that can continue the order */
  account: text(100),
  /** private key of the ordered certificate */
  key: pemShape,
  /** address of the order; null: the next try makes a new one */
  url: nullable(urlShape),
  /**
   * the HTTP challenge of the order at `url`; `isPostponed`: the try goes on once late proxies have loaded
   * the token
   */
  challenge: optional(object({ token: text(), since: unixMsShape, isPostponed: flag })),
  /** tries that were begun, tries that the CA refused, and tries that were interrupted */
  tries: integer(),
  refusals: integer(),
  breaks: integer(),
  at: unixMsShape,
  /** why the last try failed; null: it is still going on. `text` is shortened, and `whole` is not. */
  fault: nullable(object({ text: text(), whole: optional(text(MAX_ACME_FAULT_LENGTH)), isRefusal: flag })),
  /** when the first try failed; release 0.2 has not stored that */
  failingSince: optional(unixMsShape),
  /** serial number of the certificate that an operator wants renewed now */
  replaces: optional(text()),
  /** the CA has asked for a pause until this time */
  limitedUntil: unixMsShape,
});

export const acmeOrderType: ObjectType<ReturnType<typeof shape>> = {
  type: 'order',
  shape,
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: hasProxy,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
  mostBytes: MAX_BYTES_BY_FILE_KIND.order,
  format: 'document',
};
