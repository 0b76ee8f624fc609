/**
 * Cloudflare's free certificate covers a zone and the names one level below it, so its proxy fails for deeper
 * ones.
 */

import type { State } from '../../../base/state.ts';
import { domainSettings } from '../documents.ts';
import { domainsOf } from '../routes.ts';
import { wildcardOver } from './records.ts';
import { publicZoneMemory, publicZoneOf } from './zone.ts';

export function isNestedSubdomain(state: State, name: string): boolean {
  const zone = publicZoneOf(state, name);
  return zone !== undefined && name.split('.').length > zone.name.split('.').length + 1;
}

/** The zone remembers a name for an hour after its last use. */
function memoryOver(state: State, name: string) {
  const zone = publicZoneOf(state, name);
  return zone && publicZoneMemory(state, zone);
}

/** True if a name with shoal's records in the same zone shows the hosts' addresses. */
export const areAddressesPublicAt = (state: State, name: string): boolean =>
  memoryOver(state, name)?.areAddressesPublic === true;

export function isFirstOfItsLevel(state: State, name: string): boolean {
  const known = [...domainsOf(state), ...(memoryOver(state, name)?.names ?? [])];
  return known.every((other) => wildcardOver(other.name) !== wildcardOver(name));
}

export function cloudflareDepthNotes(state: State, name: string): string[] {
  const zone = publicZoneOf(state, name);
  if (zone?.settings?.provider !== 'cloudflare' || !isNestedSubdomain(state, name)) return [];
  if (zone.settings.isCertificatesOnly || areAddressesPublicAt(state, name)) return [];
  if (!domainSettings(state).trustedProxies.includes('cloudflare')) return [];
  return [
    `Cloudflare's free certificate does not cover ${name}, so HTTPS fails while its records are proxied: use a name one level below ${zone.name}, buy a certificate there, or set its records to "DNS only", which reveals the hosts' addresses`,
  ];
}
