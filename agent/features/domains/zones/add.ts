/** Checks what `shoal domains zone add` was given, and tries the key. Throws one line. */
import { randomUUID } from 'node:crypto';
import type { NewZone } from '../../../../protocol/contract/zones.ts';
import type { ZoneSettings } from '../../../../protocol/objects/types/dns-zone.ts';
import { plainAddress } from '../../../../protocol/shared/public-address.ts';
import { isPortText } from '../../../../protocol/shared/route.ts';
import { CLOUDFLARE_API, zoneAddress } from './cloudflare.ts';
import { readToken, readTsigKey } from './key.ts';
import { NotShown, publishText, removeText } from './proof.ts';

const SHOWN_MS = 45_000;

function nameServerIn(written: string): string {
  const [, host, port = '53'] =
    /^(\[[\da-f:]+\]|[\w.-]+)(?::(\d+))?$/i.exec(
      written.includes(':') && plainAddress(written) ? `[${written}]` : written,
    ) ?? [];
  if (!host || !isPortText(port)) throw new Error('write the name server as HOST or HOST:PORT');
  return `${host}:${port}`;
}

export async function triedZone(name: string, given: NewZone): Promise<ZoneSettings> {
  const { provider, ttl = 60, isCertificatesOnly = false, isPrivate = false } = given;
  const isCloudflare = provider === 'cloudflare';
  if (isCloudflare && ttl < 30)
    throw new Error('Cloudflare takes a TTL of 60 s or more, and 30 s in its Enterprise plan');
  const key = (isCloudflare ? readToken : readTsigKey)(given.key);
  const server = isCloudflare
    ? await zoneAddress(given.server ?? CLOUDFLARE_API, name, key)
    : nameServerIn(given.server ?? '');
  const settings = { provider, server, key, ttl, isCertificatesOnly, isPrivate };
  // A key for certificates may be limited to the names of challenges.
  const text = { name: `_acme-challenge.${name}`, value: `shoal-test-${randomUUID()}` };
  await publishText({ ...settings, name }, text, SHOWN_MS).catch((error) => {
    if (!(error instanceof NotShown) || isPrivate) throw error;
    throw new Error(
      `${error.message}: delegate the zone to this provider, or add --private if it is not public`,
    );
  });
  await removeText({ ...settings, name }, text);
  return settings;
}
