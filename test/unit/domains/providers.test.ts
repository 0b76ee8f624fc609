/** What the providers of DNS zones say when they cannot make a change, and how long a challenge waits. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { verifyNewZone } from '../../../agent/features/domains/zones/add.ts';
import { dnsPropagationWaitMs } from '../../../agent/features/domains/zones/proof.ts';
import { lookUpNameOwnership, openDnsProvider } from '../../../agent/features/domains/zones/provider.ts';
import { addressRecord } from '../../../protocol/network/domains/zones/records.ts';
import { startCloudflare, TOKENS } from '../../hosts/public/cloudflare.ts';

const NAME = 'www.z.test';
const addresses = (...values: string[]) => values.map((value) => addressRecord(NAME, value, false));

async function atCloudflare() {
  const cloudflare = await startCloudflare('z.test', [{ name: NAME, type: 'A', content: '192.0.2.1' }]);
  onTestFinished(() => void cloudflare.close());
  const given = {
    zone: 'z.test',
    provider: 'cloudflare',
    server: cloudflare.url,
    key: TOKENS.edit,
    isPrivate: true,
  } as const;
  const provider = await openDnsProvider({ ...(await verifyNewZone('z.test', given)), name: 'z.test' });
  return { cloudflare, given, provider };
}

it('a full zone at Cloudflare names its quota, and still lets an address be replaced', async () => {
  const { cloudflare, provider } = await atCloudflare();
  cloudflare.quota = 2;
  await expect(provider.change({ add: addresses('192.0.2.2', '192.0.2.3'), remove: [] })).rejects.toThrow(
    /z\.test uses 1 of the 2 records .* needs 2 more/,
  );
  await provider.change({ add: addresses('192.0.2.2'), remove: [] });
  const { records } = await lookUpNameOwnership(provider, NAME);
  await provider.change({ add: addresses('192.0.2.3'), remove: records.slice(0, 1) });
  expect(cloudflare.records.map(({ content }) => content)).toEqual(['192.0.2.2', '192.0.2.3']);
});

it('a zone without a quota of its own takes records', async () => {
  const { cloudflare, provider } = await atCloudflare();
  cloudflare.quota = null;
  await provider.change({ add: addresses('192.0.2.2'), remove: [] });
  expect(cloudflare.records).toHaveLength(2);
});

it('a subdomain that Cloudflare does not have gets a hint about the free plan', async () => {
  const { given } = await atCloudflare();
  await expect(verifyNewZone('apps.z.test', given)).rejects.toThrow(
    'the free plan has no zones for subdomains',
  );
  await expect(verifyNewZone('other.test', given)).rejects.toThrow(/Edit" for that zone$/);
});

/** Answers as Knot does when its ACL forbids an update: with the TSIG error BADKEY. */
async function atRefusingKnot() {
  const [NOTAUTH_REPLY, BADKEY] = [0xa809, 17];
  const server = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .once('data', (message: Buffer) => {
        message.writeUInt16BE(NOTAUTH_REPLY, 4);
        message.writeUInt16BE(BADKEY, message.length - 4);
        socket.end(message);
      }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return openDnsProvider({
    name: 'z.test',
    provider: 'rfc2136',
    server: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    key: 'hmac-sha256:shoal:c2VjcmV0c2VjcmV0',
    ttl: 60,
    isCertificatesOnly: false,
    isPrivate: true,
  });
}

it("Knot's BADKEY for an update names the right that the key lacks", async () => {
  const provider = await atRefusingKnot();
  const add = addresses('192.0.2.1');
  const alias = { name: NAME, type: 'CNAME', value: 'other.test' };
  await expect(provider.change({ add, remove: [alias] })).rejects.toThrow(
    '(BADKEY): allow the key to change CNAME records too, or delete the CNAME of www.z.test yourself',
  );
  await expect(provider.change({ add, remove: [] })).rejects.toThrow('change the A records of www.z.test');
  await expect(lookUpNameOwnership(provider, NAME)).rejects.toThrow('it has no key with this name');
});

it('a DNS challenge waits longer after each refusal, up to two minutes', () => {
  const seconds = [0, 1, 2, 3, 2_000].map((refusals) => dnsPropagationWaitMs(15_000, refusals) / 1000);
  expect(seconds).toEqual([15, 30, 60, 120, 120]);
});
