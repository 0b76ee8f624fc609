/**
 * A provider reads and changes the records of one zone. To add one, write its file here, and a line in
 * `DNS_PROVIDERS`.
 */
import type { NewDnsZone } from '../../../../protocol/base/contract/zones.ts';
import type { PublicZoneSettings } from '../../../../protocol/model/objects/types/dns-zone.ts';
import {
  type DnsChange,
  type DnsRecord,
  ownershipQueries,
  type PublicDnsQuery,
  type RecordsAndOwnership,
  readRecordsAndOwnership,
} from '../../../../protocol/network/domains/zones/records.ts';
import type { UnsealedZone } from '../../../../protocol/network/domains/zones/zone.ts';

/** Errors have one line, and never the key. */
export interface DnsProvider {
  /** Answers as the zone's name servers do, wildcards included. */
  ask(queries: PublicDnsQuery[]): Promise<DnsRecord[][]>;
  /** Makes all of the change or nothing. Records to remove come from `ask`. */
  change(change: DnsChange): Promise<void>;
}

export type ZoneCredentials = Pick<PublicZoneSettings, 'server' | 'key'>;

/** What the file of each provider exports. */
interface ProviderModule {
  /**
   * Checks what `shoal domains zone add` was given, and returns the server and the key as they are stored.
   */
  readAccess(zone: string, given: NewDnsZone): Promise<ZoneCredentials>;
  open(zone: UnsealedZone): DnsProvider;
}

/** A provider's code is loaded only when a zone uses it. */
export const DNS_PROVIDERS: Record<PublicZoneSettings['provider'], () => Promise<ProviderModule>> = {
  cloudflare: () => import('./cloudflare.ts'),
  rfc2136: () => import('./rfc2136.ts'),
};

export async function openDnsProvider(zone: UnsealedZone): Promise<DnsProvider> {
  const { open } = await DNS_PROVIDERS[zone.provider]();
  return open(zone);
}

export const lookUpNameOwnership = async (
  provider: DnsProvider,
  name: string,
): Promise<RecordsAndOwnership> => readRecordsAndOwnership(await provider.ask(ownershipQueries(name)));
