/**
 * Cloudflare's free certificate covers a zone and the names one level below it, so its proxy fails for deeper
 * ones.
 */

import type { State } from '../../../base/state.ts';
import { domainSettings } from '../documents.ts';
import { publicZoneOf } from './zone.ts';

export function isNestedSubdomain(state: State, name: string): boolean {
  const zone = publicZoneOf(state, name);
  return zone !== undefined && name.split('.').length > zone.name.split('.').length + 1;
}

export function cloudflareDepthNotes(state: State, name: string): string[] {
  const zone = publicZoneOf(state, name);
  if (zone?.settings?.provider !== 'cloudflare' || !isNestedSubdomain(state, name)) return [];
  if (!domainSettings(state).trustedProxies.includes('cloudflare')) return [];
  return [
    `Cloudflare's free certificate does not cover ${name}, so HTTPS fails while its records are proxied: use a name one level below ${zone.name}, buy a certificate there, or set its records to "DNS only", which reveals the hosts' addresses`,
  ];
}
