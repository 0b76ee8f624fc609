// Debian's BIND and the stand-in for Cloudflare keep the same contract.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { verifyNewZone } from '../../../agent/features/domains/zones/add.ts';
import {
  chooseAcmeChallenge,
  publishTxtRecord,
  removeTxtRecord,
} from '../../../agent/features/domains/zones/proof.ts';
import { lookUpNameOwnership, openDnsProvider } from '../../../agent/features/domains/zones/provider.ts';
import type { NewDnsZone } from '../../../protocol/base/contract/zones.ts';
import { addressRecord, ownershipRecord } from '../../../protocol/network/domains/zones/records.ts';
import { BIND_TOOLS, startBind } from '../../hosts/public/bind.ts';
import { startCloudflare, TOKENS } from '../../hosts/public/cloudflare.ts';
import { setUp } from '../../hosts/setup.ts';

const ready = await setUp(console.warn, BIND_TOOLS);
const RECORDS = [
  'www A 203.0.113.1',
  'lan A 10.0.0.1',
  '*.w A 10.0.0.2',
  'mail.w TXT hello',
  'alias CNAME www.z.test.',
  'sub NS ns.other.test.',
];

describe.skipIf(!ready.ok).each(['rfc2136', 'cloudflare'] as const)('the provider %s', (kind) => {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-zone-'));
  let given: NewDnsZone;
  let readingKey: string;
  let cloudflare: Awaited<ReturnType<typeof startCloudflare>> | undefined;
  let close: () => void;
  const opened = async () => ({ ...(await verifyNewZone('z.test', given)), name: 'z.test' });
  beforeAll(async () => {
    const records = RECORDS.map((line) => line.split(' ')).map(([name, type = '', content = '']) => ({
      name: `${name}.z.test`,
      type,
      content: content.replace(/\.$/, ''),
    }));
    const bind =
      kind === 'rfc2136' ? await startBind(dir, '127.0.0.1', 15_353, 'z.test', RECORDS) : undefined;
    cloudflare = bind ? undefined : await startCloudflare('z.test', records);
    given = {
      zone: 'z.test',
      provider: kind,
      isPrivate: true,
      server: bind?.server ?? cloudflare?.url,
      key: bind?.key ?? TOKENS.edit,
    };
    [readingKey, close] = [bind?.readingKey ?? TOKENS.read, (bind ?? cloudflare)!.close];
  });
  afterAll(() => {
    close?.();
    rmSync(dir, { recursive: true });
  });

  it('tells the records of a name from those of a wildcard', async () => {
    const provider = await openDnsProvider(await opened());
    const told = async (name: string) => {
      const { records, isOfWildcard } = await lookUpNameOwnership(provider, `${name}.z.test`);
      return `${records.map(({ type, value }) => `${type} ${value}`)}${isOfWildcard ? ' *' : ''}`;
    };
    const names = ['www', 'none', 'a.w', 'a.b.w', '*.w', '*.b.w', 'w', 'mail.w', 'alias', 'a.sub'];
    expect(await Promise.all(names.map(told))).toEqual([
      'A 203.0.113.1',
      '',
      'A 10.0.0.2 *',
      'A 10.0.0.2 *',
      'A 10.0.0.2',
      'A 10.0.0.2 *',
      '',
      '',
      'CNAME www.z.test',
      'NS ns.other.test',
    ]);
  });

  it('replaces a CNAME in one change, and removes single addresses', async () => {
    const [provider, name] = [await openDnsProvider(await opened()), 'alias.z.test'];
    const add = ['192.0.2.1', '192.0.2.2', '2001:db8:0:1::1'].map((one) => addressRecord(name, one, false));
    await provider.change({
      add: [...add, ownershipRecord(name, 'm')],
      remove: (await lookUpNameOwnership(provider, name)).records,
    });
    await provider.change({
      add: [],
      remove: (await lookUpNameOwnership(provider, name)).records.filter(
        ({ value }) => value === '192.0.2.1',
      ),
    });
    expect(await lookUpNameOwnership(provider, name)).toMatchObject({
      records: [{ value: '192.0.2.2' }, { value: '2001:db8:0:1::1' }],
      marks: [{ value: 'shoal-mesh=m' }],
    });
  });

  it('keeps several challenges of one name apart', async () => {
    const [zone, name] = [await opened(), '_acme-challenge.z.test'];
    for (const value of ['one', 'two', 'two']) await publishTxtRecord(zone, { name, value }, 10_000);
    await removeTxtRecord(zone, { name, value: 'one' });
    expect(await (await openDnsProvider(zone)).ask([{ name, type: 'TXT' }])).toMatchObject([
      [{ value: 'two' }],
    ]);
  });

  it('chooses a challenge that hides no name', async () => {
    const zone = await opened();
    const ways = ['www', 'lan', 'none', '*.w', 'a.w', '*.b.w'].map((name) =>
      chooseAcmeChallenge(zone, `${name}.z.test`, false),
    );
    expect(await Promise.all([...ways, chooseAcmeChallenge(zone, 'www.z.test', true)])).toEqual([
      'http',
      'dns',
      'dns',
      'dns',
      'wildcard',
      'hidden',
      'dns',
    ]);
  });

  it('refuses a wrong key, a key that only reads, and another zone', async () => {
    await expect(
      verifyNewZone('z.test', { ...given, key: given.key.replace(/.{8}(=?)$/, 'AAAAAAAA$1') }),
    ).rejects.toThrow(/BADSIG|Authentication/);
    await expect(verifyNewZone('z.test', { ...given, key: readingKey })).rejects.toThrow(
      /REFUSED|Authentication/,
    );
    await expect(verifyNewZone('other.test', given)).rejects.toThrow(/other\.test|REFUSED|NOTAUTH/);
  });

  it.runIf(kind === 'cloudflare')('passes on how long the rate is limited', async () => {
    const provider = await openDnsProvider(await opened());
    cloudflare!.isLimited = true;
    await expect(lookUpNameOwnership(provider, 'www.z.test')).rejects.toMatchObject({ retryAfterMs: 42_000 });
  });
});
