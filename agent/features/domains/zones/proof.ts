/** Writes a TXT record that proves control of a zone, to the CA (rule E15) or to `shoal domains zone add`. */
import { Resolver } from 'node:dns/promises';
import { isPublicIpv4 } from '../../../../protocol/base/formats/public-address.ts';
import { isWildcardDomain } from '../../../../protocol/base/formats/route.ts';
import { type DnsRecord, withoutWildcard } from '../../../../protocol/network/domains/zones/records.ts';
import type { UnsealedZone } from '../../../../protocol/network/domains/zones/zone.ts';
import { until } from '../../../base/waiting.ts';
import { type DnsProvider, lookUpNameOwnership, openDnsProvider } from './provider.ts';

export interface TxtRecord {
  name: string;
  value: string;
}

const LOOK_MS = 1_000;
const newResolver = (): Resolver => new Resolver({ timeout: 2_000, tries: 2 });

const heldAs = async (provider: DnsProvider, { name, value }: TxtRecord): Promise<DnsRecord[]> =>
  (await provider.ask([{ name, type: 'TXT' }])).flat().filter((one) => one.value === value);

/** Returns one address for each of the zone's public name servers. */
async function nameServersOf(zone: string): Promise<string[]> {
  const names = await newResolver()
    .resolveNs(zone)
    .catch(() => []);
  const found = await Promise.all(
    names.map((name) =>
      newResolver()
        .resolve4(name)
        .catch(() => []),
    ),
  );
  const addresses = found.flatMap(([first]) => first ?? []);
  if (addresses.length === 0) throw new Error(`public DNS lists no name server for ${zone}`);
  return addresses;
}

/** Null: the server gives no answer. Such a server misleads no CA, so it is not waited for. */
function isShownBy(server: string, { name, value }: TxtRecord): Promise<boolean | null> {
  const resolver = newResolver();
  resolver.setServers([server]);
  return resolver.resolveTxt(name).then(
    (texts) => texts.some((parts) => parts.join('') === value),
    ({ code }) => (['ENOTFOUND', 'ENODATA'].includes(code) ? false : null),
  );
}

export async function removeTxtRecord(zone: UnsealedZone, text: TxtRecord): Promise<void> {
  const provider = await openDnsProvider(zone);
  const remove = await heldAs(provider, text);
  if (remove.length > 0) await provider.change({ add: [], remove });
}

export class RecordNotServed extends Error {}

/**
 * Adds the value beside those that the name has, and waits until the zone's name servers give it. Otherwise
 * removes it again.
 */
export async function publishTxtRecord(
  zone: UnsealedZone,
  text: TxtRecord,
  forMs: number,
  signal?: AbortSignal,
): Promise<void> {
  const provider = await openDnsProvider(zone);
  if ((await heldAs(provider, text)).length === 0)
    await provider.change({ add: [{ ...text, type: 'TXT' }], remove: [] });
  try {
    const servers = zone.isPrivate ? null : await nameServersOf(zone.name);
    const isShown = async (): Promise<boolean> => {
      if (!servers) return (await heldAs(provider, text)).length > 0;
      const shown = await Promise.all(servers.map((server) => isShownBy(server, text)));
      return shown.includes(true) && !shown.includes(false);
    };
    if (!(await until(isShown, { everyMs: servers ? LOOK_MS : 5 * LOOK_MS, forMs, signal })))
      throw new Error(
        `the name servers of ${zone.name} did not serve the new record ${text.name} within ${forMs / 1000} s`,
      );
  } catch (error) {
    await removeTxtRecord(zone, text).catch(() => undefined);
    throw new RecordNotServed((error as Error).message);
  }
}

const MAX_DELAY_FACTOR = 8;

/**
 * Returns how long a challenge must stand before the CA is asked. With anycast this host sees only the
 * nearest site of each name server, while the CA asks from several places. Each refusal of the order doubles
 * the time.
 */
export const dnsPropagationWaitMs = (delayMs: number, refusals: number): number =>
  delayMs * Math.min(2 ** refusals, MAX_DELAY_FACTOR);

export const acmeChallengeRecord = (name: string, value: string): TxtRecord => ({
  name: `_acme-challenge.${withoutWildcard(name)}`,
  value,
});

/**
 * Chooses the challenge for a name in a zone. If only a wildcard DNS record answers the name, a challenge
 * record below the name would hide it (RFC 4592). The result is then `wildcard` (order a wildcard certificate
 * instead), or `hidden` if the name is itself a wildcard.
 */
export async function chooseAcmeChallenge(
  zone: UnsealedZone,
  name: string,
  hasHttpFailed: boolean,
): Promise<'http' | 'dns' | 'wildcard' | 'hidden'> {
  // While the provider is away, HTTP may still work.
  const found = await lookUpNameOwnership(await openDnsProvider(zone), name).catch((error) =>
    isWildcardDomain(name) ? Promise.reject(error) : null,
  );
  if (!found) return 'http';
  const isOnInternet = ({ type, value }: DnsRecord): boolean =>
    type === 'A' ? isPublicIpv4(value) : type !== 'AAAA' || /^[23][\da-f]{3}:/.test(value);
  if (isWildcardDomain(name)) return found.isOfWildcard ? 'hidden' : 'dns';
  if (!hasHttpFailed && found.records.some(isOnInternet)) return 'http';
  return found.isOfWildcard ? 'wildcard' : 'dns';
}
