/** Checks what `shoal domains zone add` was given, and tries the key. Throws a one-line error. */
import { randomUUID } from 'node:crypto';
import type { NewDnsZone } from '../../../../protocol/base/contract/zones.ts';
import type { PublicZoneSettings } from '../../../../protocol/model/objects/types/dns-zone.ts';
import { publishTxtRecord, RecordNotServed, removeTxtRecord } from './proof.ts';
import { DNS_PROVIDERS } from './provider.ts';

const SHOWN_MS = 45_000;

export async function verifyNewZone(name: string, given: NewDnsZone): Promise<PublicZoneSettings> {
  const { provider, ttl = 60, isCertificatesOnly = false, isPrivate = false } = given;
  const { readAccess } = await DNS_PROVIDERS[provider]();
  const { server, key } = await readAccess(name, given);
  const settings = { provider, server, key, ttl, isCertificatesOnly, isPrivate };
  // A key for certificates may be limited to the names of challenges.
  const text = { name: `_acme-challenge.${name}`, value: `shoal-test-${randomUUID()}` };
  await publishTxtRecord({ ...settings, name }, text, SHOWN_MS).catch((error) => {
    if (!(error instanceof RecordNotServed) || isPrivate) throw error;
    throw new Error(
      `${error.message}: delegate the zone to this provider, or add --private if it is not public`,
    );
  });
  await removeTxtRecord({ ...settings, name }, text);
  return settings;
}
