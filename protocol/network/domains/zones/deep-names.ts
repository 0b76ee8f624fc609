/** Cloudflare's free certificate covers a zone and the names one level below it, so its proxy fails for deeper ones. */

import type { State } from '../../../base/state.ts';
import { settingsOf } from '../documents.ts';
import { zoneOf } from './zone.ts';

export function isDeepName(state: State, name: string): boolean {
  const zone = zoneOf(state, name);
  return zone !== undefined && name.split('.').length > zone.name.split('.').length + 1;
}

export function deepNameNotes(state: State, name: string): string[] {
  const zone = zoneOf(state, name);
  if (zone?.settings?.provider !== 'cloudflare' || !isDeepName(state, name)) return [];
  if (!settingsOf(state).trustedProxies.includes('cloudflare')) return [];
  return [
    `Cloudflare's free certificate does not cover ${name}, so shoal does not turn on Cloudflare's proxy for it: use a name one level below ${zone.name}, or buy a certificate there and turn the proxy on yourself`,
  ];
}
