/** A provider reads and changes the records of one zone. To add one, write its file here, and a line in `PROVIDERS`. */
import type { NewZone } from '../../../../protocol/base/contract/zones.ts';
import type { ZoneSettings } from '../../../../protocol/model/objects/types/dns-zone.ts';
import {
  type Change,
  type DnsRecord,
  type Found,
  foundIn,
  type Query,
  queriesFor,
} from '../../../../protocol/network/domains/zones/records.ts';
import type { OpenZone } from '../../../../protocol/network/domains/zones/zone.ts';

/** Errors have one line, and never the key. */
export interface Provider {
  /** Answers as the zone's name servers do, wildcards included. */
  ask(queries: Query[]): Promise<DnsRecord[][]>;
  /** Makes all of the change or nothing. Records to remove come from `ask`. */
  change(change: Change): Promise<void>;
}

export type ZoneAccess = Pick<ZoneSettings, 'server' | 'key'>;

/** What the file of each provider exports. */
interface ProviderModule {
  /** Checks what `shoal domains zone add` was given, and returns the server and the key as they are stored. */
  readAccess(zone: string, given: NewZone): Promise<ZoneAccess>;
  open(zone: OpenZone): Provider;
}

/** A provider's code is loaded only when a zone uses it. */
export const PROVIDERS: Record<ZoneSettings['provider'], () => Promise<ProviderModule>> = {
  cloudflare: () => import('./cloudflare.ts'),
  rfc2136: () => import('./rfc2136.ts'),
};

export async function openProvider(zone: OpenZone): Promise<Provider> {
  const { open } = await PROVIDERS[zone.provider]();
  return open(zone);
}

export const find = async (provider: Provider, name: string): Promise<Found> =>
  foundIn(await provider.ask(queriesFor(name)));
