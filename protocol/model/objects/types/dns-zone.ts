/** A DNS zone with the key that changes it, and an operator's request to read the zone again. */
import { flag, integer, object, oneOf, text } from '../../../base/wire/shape.ts';
import { type ObjectType, SEALED_FOR_OPERATORS } from '../type.ts';
import { DOMAIN_NAME_RULE, unixMsShape, urlShape } from './shapes.ts';

/**
 * `server`: `HOST:PORT`, or the zone's address in Cloudflare's API; `key`: `ALGORITHM:NAME:SECRET`, or an API
 * token
 */
const shape = object({
  provider: oneOf('cloudflare', 'rfc2136'),
  server: urlShape,
  key: text(2_000),
  ttl: integer(1),
  isCertificatesOnly: flag,
  isPrivate: flag,
});
export type PublicZoneSettings = ReturnType<typeof shape>;

export const publicZoneType: ObjectType<PublicZoneSettings> = {
  type: 'dns-zone',
  shape,
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: SEALED_FOR_OPERATORS,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
  most: 10,
};

export const zoneRereadRequestType: ObjectType<{ at: number }> = {
  type: 'zone-check',
  shape: object({ at: unixMsShape }),
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: false,
};
