/** The zones of the mesh, and what the duty `public-dns` remembers of each (rule E12). */

import type { State } from '../../../base/state.ts';
import { flag, integer, list, nullable, object, oneOf, optional, text } from '../../../base/wire/shape.ts';
import { loadObjects as listObjects } from '../../../model/objects/store.ts';
import { type PublicZoneSettings, publicZoneType } from '../../../model/objects/types/dns-zone.ts';
import { unixMsShape } from '../../../model/objects/types/shapes.ts';
import { type DutyMemorySpec, type DutySubject, readDuty } from '../../../rows/records/duty.ts';
import { domainsOf } from '../routes.ts';
import { isWithinDomain } from './records.ts';

/** With these limits the memory of a zone fits into one row. */
export const MAX_ZONE_NAMES = 100;
export const MAX_ZONE_ADDRESSES = 64;

/**
 * A zone at a DNS provider, as the subject of the duty. Its `id` is always empty, so that the duty's memory
 * outlives a change of the provider's key.
 */
export interface PublicZone extends DutySubject {
  objectId: string;
  /** null: this host has no key */
  settings: PublicZoneSettings | null;
}

export type UnsealedZone = PublicZoneSettings & { name: string };

/** `others`: the records that shoal has not written */
const name = object({
  name: text(253),
  state: oneOf('empty', 'own', 'wildcard', 'foreign'),
  others: list(text(253), 3),
  unusedSince: nullable(unixMsShape),
});

const address = object({
  address: text(45),
  /** since when no name has the address; null: one has it */
  outSince: nullable(unixMsShape),
  /** the mesh reaches the address; `isBelieved`: it reaches no address at all, so the label counts */
  answers: flag,
  isBelieved: flag,
  /** when the address was last removed for a fault, and the earliest time for adding it again (rule E13) */
  lostAt: unixMsShape,
  addAt: unixMsShape,
  /** the last removal, and the pause before the next one if the address comes back (rule E14) */
  removal: nullable(object({ at: unixMsShape, pauseMs: integer() })),
});

const shape = object({
  ttl: integer(),
  /** why the provider has refused the change of a name */
  refusal: nullable(text(400)),
  names: list(name, 2 * MAX_ZONE_NAMES),
  addresses: list(address, 4 * MAX_ZONE_ADDRESSES),
  /** a name with shoal's records goes round Cloudflare's proxy */
  areAddressesPublic: optional(flag),
});
export type PublicZoneMemory = Omit<ReturnType<typeof shape>, 'areAddressesPublic'> & {
  areAddressesPublic?: boolean | undefined;
};
export type PublicNameMemory = PublicZoneMemory['names'][number];
export type PublicAddressMemory = PublicZoneMemory['addresses'][number];

const distinct = <T>(all: T[], key: keyof T): T[] =>
  all.filter((one, at) => all.findIndex((other) => other[key] === one[key]) === at);

export const PUBLIC_DNS_MEMORY: DutyMemorySpec<PublicZoneMemory> = {
  type: 'public-dns',
  shape,
  unite: (later, other) => ({
    ...later,
    names: distinct([...later.names, ...other.names], 'name').slice(0, 2 * MAX_ZONE_NAMES),
    addresses: distinct([...later.addresses, ...other.addresses], 'address').slice(0, 2 * MAX_ZONE_ADDRESSES),
  }),
};

export const publicZones = (state: State): PublicZone[] =>
  listObjects(state, publicZoneType)
    .map(({ name, id, value }) => ({ name, id: '', objectId: id, settings: value }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/** Returns the innermost zone that has the name. */
export const publicZoneOf = (state: State, name: string): PublicZone | undefined =>
  publicZones(state)
    .filter((zone) => isWithinDomain(name, zone.name))
    .sort((a, b) => b.name.length - a.name.length)[0];

export function unsealedZoneOf(state: State, name: string): UnsealedZone | null {
  const zone = publicZoneOf(state, name);
  return zone?.settings ? { ...zone.settings, name: zone.name } : null;
}

export function domainsInZone(state: State, zone: PublicZone): string[] {
  const inner = publicZones(state).filter(({ name }) => name.endsWith(`.${zone.name}`));
  return domainsOf(state)
    .map(({ name }) => name)
    .filter(
      (name) => isWithinDomain(name, zone.name) && !inner.some((one) => isWithinDomain(name, one.name)),
    );
}

export const zoneDutyStatus = (state: State, zone: PublicZone) =>
  readDuty(state.table, PUBLIC_DNS_MEMORY, zone);

/** Returns null for a zone whose records shoal does not keep. A worker knows that only from the memory. */
export function publicZoneMemory(state: State, zone: PublicZone): PublicZoneMemory | null {
  const memory = zoneDutyStatus(state, zone)?.memory ?? null;
  if (!zone.settings) return memory;
  return zone.settings.isCertificatesOnly
    ? null
    : (memory ?? { ttl: zone.settings.ttl, refusal: null, names: [], addresses: [] });
}
