/** A DNS zone with the key that changes it, and an operator's request to read the zone again. */
import { flag, integer, object, oneOf, text } from '../../../base/wire/shape.ts';
import { type ObjectType, OPERATORS } from '../type.ts';
import { DOMAIN_NAMES, moment, url } from './shapes.ts';

/** `server`: `HOST:PORT`, or the zone's address in Cloudflare's API; `key`: `ALGORITHM:NAME:SECRET`, or an API token */
const shape = object({
  provider: oneOf('cloudflare', 'rfc2136'),
  server: url,
  key: text(2_000),
  ttl: integer(1),
  isCertificatesOnly: flag,
  isPrivate: flag,
});
export type ZoneSettings = ReturnType<typeof shape>;

export const dnsZone: ObjectType<ZoneSettings> = {
  type: 'dns-zone',
  shape,
  names: DOMAIN_NAMES,
  equalNames: 'newer',
  sealedFor: OPERATORS,
  wakes: 'nothing',
  isInBackups: true,
  most: 10,
};

export const zoneCheck: ObjectType<{ at: number }> = {
  type: 'zone-check',
  shape: object({ at: moment }),
  names: DOMAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: false,
};
