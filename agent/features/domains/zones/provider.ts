/** A provider reads and changes the records of one zone. To add one, write its file here, and a line in `openProvider`. */
import {
  type Change,
  type DnsRecord,
  type Found,
  foundIn,
  type Query,
  queriesFor,
} from '../../../../protocol/domains/zones/records.ts';
import type { OpenZone } from '../../../../protocol/domains/zones/zone.ts';

/** Errors have one line, and never the key. */
export interface Provider {
  /** Answers as the zone's name servers do, wildcards included. */
  ask(queries: Query[]): Promise<DnsRecord[][]>;
  /** Makes all of the change or nothing. Records to remove come from `ask`. */
  change(change: Change): Promise<void>;
}

export async function openProvider(zone: OpenZone): Promise<Provider> {
  const { open } = await (zone.provider === 'cloudflare'
    ? import('./cloudflare.ts')
    : import('./rfc2136.ts'));
  return open(zone);
}

export const find = async (provider: Provider, name: string): Promise<Found> =>
  foundIn(await provider.ask(queriesFor(name)));
